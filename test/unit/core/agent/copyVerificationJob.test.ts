import assert from 'node:assert/strict';
import type { AgentWork } from '../../../../src/core/agent/ports';
import type { CopyVerificationReport } from '../../../../src/core/operations/verify/verifyCopies';
import { MockAgentWorld, HOUR, HOURLY, madeAt } from './mockAgent';

const BUCKET = 's3://box';
const DISK = '/mnt/usb';
const POLICY = { verify: { every: '30d' }, copies: [{ to: BUCKET }, { to: DISK }] };

type Request = Parameters<AgentWork['verifyCopies']>[1];

describe('the agent’s verification of copies', () => {
  let world: MockAgentWorld;
  /** What happens in each verification. */
  let verify: (request: Request, signal: AbortSignal) => Promise<Partial<CopyVerificationReport>>;

  beforeEach(() => {
    world = new MockAgentWorld('2026-11-22T09:30:00Z');
    verify = () => Promise.resolve({});
    world.work.verifyCopies = async (_, request, signal) => {
      const { to } = request;
      world.record(`verify ${to}`);
      const nextAt = world.clock.now().getTime() + 5 * HOUR;
      return { to, results: [], remarks: [], nextAt, ...(await verify(request, signal)) };
    };
  });
  afterEach(async () => {
    world.halt();
    await world.clock.advance(HOUR);
    await world.ended;
  });

  const copied = () => [madeAt('2026-11-21', { copies: [BUCKET, DISK] })];
  const times = (what: string) =>
    world.story.filter((line) => line.endsWith(what)).map((line) => line.slice(0, 5));

  it('runs when it is due, except where it is switched off, and shows the oldest one', async () => {
    const copies = [{ to: BUCKET }, { to: DISK, downloadLimit: '0' }];
    world.add('a', { ...POLICY, copies }, copied());
    verify = () => Promise.resolve({ oldestCheck: 7 });
    await world.start();
    await world.clock.advance(11 * HOUR);
    assert.deepEqual(times(`verify ${BUCKET}`), ['09:30', '14:30', '19:30']);
    assert.deepEqual(times(`verify ${DISK}`), []);
    assert.deepEqual(world.state().copies, [{ to: BUCKET, oldestCheck: 7 }, { to: DISK }]);
  });

  it('delays no backup, no copy and no other location', async () => {
    world.add('a', { ...HOURLY, ...POLICY });
    verify = ({ to }) => (to === BUCKET ? new Promise(() => undefined) : Promise.resolve({}));
    await world.start();
    await world.clock.advance(5.25 * HOUR);
    assert.equal(world.made().length, 6);
    assert.deepEqual(times(`copy a to ${BUCKET}`), times('made a'));
    assert.deepEqual(times(`verify ${DISK}`), ['09:30', '14:30']);
  });

  it('starts another copy run for a damaged copy, also with --once', async () => {
    world.add('a', POLICY, [madeAt('2026-11-21')]);
    verify = async ({ to, onResult }, signal) => {
      await world.clock.wait(HOUR / 6, signal);
      onResult({ file: 'a.snap', result: to === BUCKET ? 'damaged' : 'ok' });
      return {};
    };
    await world.once();
    await world.clock.advance(HOUR);
    await world.ended;
    assert.deepEqual(times(`copy a to ${BUCKET}`), ['09:30', '09:40']);
    assert.deepEqual(times(`copy a to ${DISK}`), ['09:30']);
  });

  it('notifies a failure once, and its end', async () => {
    world.add('a', { ...POLICY, copies: [{ to: BUCKET }] }, copied());
    const error = { code: 'copies.unreachable', message: 'No response.', next: '' };
    verify = () => Promise.resolve(times(`verify ${BUCKET}`).length < 4 ? { error } : {});
    await world.start();
    await world.clock.advance(HOUR);
    assert.deepEqual(
      world.notices.map(({ kind }) => kind),
      ['checkFailed', 'recovered'],
    );
  });
});

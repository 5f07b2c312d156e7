import assert from 'node:assert/strict';
import type { ContentsGroup } from '../../../../../src/core/model/model';
import { backup, type CliScenario, cluster, paramsOfCall, run } from '../../mocks';
import type { Recovery, RecoveryStep } from '../../../../../src/core/ports';

const swarm = { config: { clusters: [cluster({ name: 'prod', system: 'parted' })] } };

describe('backup with parts', () => {
  const world: CliScenario = {
    ...swarm,
    operations: { backup: () => Promise.resolve({ backup: backup() }) },
  };
  const scope = async (flags: string[]) => {
    const outcome = await run(['backup', 'prod', ...flags], world);
    assert.equal(outcome.code, 0, outcome.err);
    return (paramsOfCall(outcome, 'backup') as { scope?: unknown }).scope;
  };

  it('adds parts to the default and removes parts from it', async () => {
    assert.equal(await scope([]), undefined);
    assert.deepEqual(await scope(['--part', 'raft']), {
      parts: ['definitions', 'volumes', 'raft'],
    });
    assert.deepEqual(await scope(['--no-part', 'volumes']), { parts: ['definitions'] });
    assert.deepEqual(await scope(['--no-part', 'volumes', '--part', 'raft']), {
      parts: ['definitions', 'raft'],
    });
    assert.deepEqual(await scope(['--only', 'stack/web', '--only', 'volume/n1/a:b']), {
      only: [
        { kind: 'stack', name: 'web' },
        { kind: 'volume', name: 'n1/a:b' },
      ],
    });
  });

  it('refuses an unknown part, no parts at all, and parts for a cluster type without them', async () => {
    for (const flags of [
      ['--part', 'rafts'],
      ['--no-part', 'volumes', '--no-part', 'definitions'],
    ]) {
      assert.equal((await run(['backup', 'prod', ...flags], world)).code, 2);
    }
    const whole = await run(['backup', 'prod', '--part', 'raft'], {
      operations: { backup: () => Promise.resolve({ backup: backup() }) },
    });
    assert.equal(whole.code, 2);
    assert.match(whole.err, /only be backed up completely/);
  });

  it('prints counts if the format has no Raft index', async () => {
    const made = backup({ snapshot: { id: 'x' }, counts: { services: 3, volumes: 2, raft: 0 } });
    const operations = { backup: () => Promise.resolve({ backup: made }) };
    const { out } = await run(['backup', 'prod'], { ...swarm, operations });
    assert.match(out, /, 3 services, 2 volumes, verified,/);
    assert.doesNotMatch(out, /index|raft/);
  });
});

describe('ls --live', () => {
  const groups: ContentsGroup[] = [
    {
      id: 'stacks',
      title: 'Stacks and services',
      items: [
        {
          id: 'stack/web',
          kind: 'stack',
          name: 'web',
          state: 'warning',
          facts: [],
          children: [
            {
              id: 'service/web_api',
              kind: 'service',
              name: 'web_api',
              description: '1 of 3 running',
              state: 'bad',
              facts: [],
            },
          ],
        },
      ],
    },
    { id: 'volumes', title: 'Volumes', items: [], warning: 'node2 was not reached.' },
  ];
  const world: CliScenario = { ...swarm, operations: { contents: () => Promise.resolve(groups) } };

  it('lists the objects as a tree, and marks an incomplete list', async () => {
    const { out, err, code } = await run(['ls', 'prod', '--live'], world);
    assert.equal(code, 0);
    assert.match(out, /^STACKS AND SERVICES {2}STATE {4}ID\n/);
    assert.match(
      out,
      /\nweb {18}WARNING {2}stack\/web\n {2}web_api {12}BAD {6}service\/web_api {2}1 of 3 running\n/,
    );
    assert.match(out, /\nVOLUMES \(INCOMPLETE LIST\)\nnone\n$/);
    assert.match(err, /Warning: Volumes: node2 was not reached\./);
    const json = await run(['ls', 'prod', '--live', '--json'], world);
    assert.deepEqual(JSON.parse(json.out), { cluster: 'prod', groups });
  });

  it('refuses a cluster type that cannot list its contents', async () => {
    assert.equal((await run(['ls', 'prod', '--live'], {})).code, 2);
  });
});

describe('repair --clean-up', () => {
  it('reports what was done, or that there was nothing to resume', async () => {
    const resume = (done: string[]) => ({
      ...swarm,
      operations: { resume: () => Promise.resolve(done), unfinished: () => Promise.resolve([]) },
    });
    const some = await run(
      ['repair', 'prod', '--clean-up'],
      resume(['Brought web_api back to 3.']),
    );
    assert.equal(some.out, 'Brought web_api back to 3.\n');
    const none = await run(['repair', 'prod', '--clean-up'], resume([]));
    assert.equal(none.out, '');
    assert.match(none.err, /no interrupted run/);
    assert.equal(none.code, 0);
  });
});

describe('The steps of a recovery', () => {
  const step = (id: string, changes: Partial<RecoveryStep> = {}): RecoveryStep => ({
    id,
    title: `Take ${id}`,
    detail: `What ${id} does.`,
    state: 'waiting',
    destructive: false,
    commands: [`docker ${id}`],
    automatic: true,
    ...changes,
  });
  const recovery: Recovery = {
    summary: 'One of three managers answers.',
    state: 'lost',
    steps: [
      step('look', { state: 'done' }),
      step('force', {
        state: 'next',
        destructive: true,
        consequence: 'The other managers are forgotten.',
        questions: [
          { field: 'address', title: 'Advertise address', value: '10.0.0.1' },
          { field: 'engine', title: 'Engine', options: [{ value: 'a', label: 'A' }] },
        ],
      }),
      step('join'),
      step('start', { automatic: false, state: 'next' }),
    ],
  };
  const world = (typed?: string): CliScenario => ({
    ...swarm,
    ...(typed === undefined ? {} : { typed }),
    operations: {
      recovery: () => Promise.resolve(recovery),
      recover: () => Promise.resolve({ ...recovery, state: 'healthy', summary: 'Well.' }),
    },
  });

  it('prints the recovery steps with their commands, and changes nothing', async () => {
    const outcome = await run(['repair', 'prod'], world());
    assert.equal(outcome.code, 4);
    assert.match(outcome.out, /^QUORUM LOST: One of three managers answers\.$/m);
    assert.match(outcome.out, /\nNEXT: 2\. Take force \[force\]\n {2}What force does\.\n/);
    assert.match(outcome.out, /Destructive:\n {2}- The other managers are forgotten\.\n/);
    assert.match(outcome.out, /--answer address=10\.0\.0\.1\n/);
    assert.match(outcome.out, /\n {4}docker force\n/);
    assert.equal(paramsOfCall(outcome, 'recover'), undefined);
  });

  it('runs a confirmed step with the given and the proposed answers', async () => {
    const argv = ['repair', 'prod', '--step', 'force', '--answer', 'engine=a'];
    const outcome = await run(argv, world('prod'));
    assert.equal(outcome.code, 0, outcome.err);
    assert.match(outcome.err, /The other managers are forgotten/);
    const { answers, step: taken } = paramsOfCall(outcome, 'recover') as Record<string, unknown>;
    assert.deepEqual([taken, answers], ['force', { engine: 'a', address: '10.0.0.1' }]);
    assert.match(outcome.out, /^healthy: Well\./);
    assert.equal((await run(argv, world())).code, 2);
    const wrong = await run(argv, world('yes'));
    assert.deepEqual([wrong.code, paramsOfCall(wrong, 'recover')], [130, undefined]);
  });

  it('reads a secret from a variable or a hidden prompt, never from an argument', async () => {
    const secret = { field: 'unlockKey', title: 'Unlock key', secret: true };
    const address = { field: 'address', title: 'Address', value: '', optional: true };
    const unlock = step('unlock', { state: 'next', questions: [secret, address] });
    const locked = (typed?: string): CliScenario => ({
      ...world(typed),
      env: { KEY: 'SWMKEY-1-abc' },
      operations: {
        recovery: () => Promise.resolve({ ...recovery, steps: [unlock] }),
        recover: () => Promise.resolve(recovery),
      },
    });
    const argv = ['repair', 'prod', '--step', 'unlock'];
    const named = await run([...argv, '--yes', '--answer-env', 'unlockKey=KEY'], locked());
    const typed = await run(argv, locked('SWMKEY-1-abc\nprod'));
    for (const outcome of [named, typed]) {
      assert.equal(outcome.code, 0, outcome.err);
      const { answers } = paramsOfCall(outcome, 'recover') as { answers: unknown };
      assert.deepEqual(answers, { unlockKey: 'SWMKEY-1-abc' });
      assert.ok(!(outcome.out + outcome.err).includes('SWMKEY'));
    }
    const shown = await run([...argv, '--yes', '--answer', 'unlockKey=x'], locked());
    assert.deepEqual([shown.code, paramsOfCall(shown, 'recover')], [2, undefined]);
    const told = await run(['repair', 'prod'], locked());
    assert.match(told.out, /Unlock key: --answer-env unlockKey=VARIABLE\n/);
  });

  for (const [name, code, flags] of [
    ['a step that is not there', 2, ['--step', 'nope']],
    ['a step that waits', 3, ['--step', 'join']],
    ['a step that only a person can take', 2, ['--step', 'start']],
    ['a question without an answer', 2, ['--step', 'force']],
    ['an answer that is none', 2, ['--step', 'force', '--answer', 'engine=b']],
    ['an answer to no question', 2, ['--step', 'force', '--answer', 'x=y']],
    ['an answer without a step', 2, ['--answer', 'engine=a']],
  ] as const) {
    it(`refuses ${name}`, async () => {
      const outcome = await run(['repair', 'prod', '--yes', ...flags], world());
      assert.equal(outcome.code, code, outcome.err);
      assert.equal(paramsOfCall(outcome, 'recover'), undefined);
    });
  }
});

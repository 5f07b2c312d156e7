import assert from 'node:assert/strict';
import { backup, run } from '../../mocks';

const LACKS = ['volume/node1/data', 'volume/node2/logs'];
const made = backup({
  incomplete: LACKS,
  notes: ['Volume data on node1 changed while it was read.'],
});

describe('An incomplete backup on the command line', () => {
  const create = (...flags: string[]) =>
    run(['backup', 'prod', ...flags], {
      operations: { backup: () => Promise.resolve({ backup: made }) },
    });

  it('makes create exit with 4, and say what is missing and why', async () => {
    const { code, out, err } = await create();
    assert.equal(code, 4);
    assert.match(out, /INCOMPLETE/);
    assert.match(err, /incomplete\. Missing: volume\/node1\/data, volume\/node2\/logs\./);
    assert.match(err, /changed while it was read/);
  });

  it('is also reported with --quiet and --json', async () => {
    const quiet = await create('--quiet');
    assert.equal(quiet.code, 4);
    assert.equal(quiet.out, `${made.manifest.id}\n`);
    assert.match(quiet.err, /volume\/node1\/data/);
    const json = await create('--json');
    assert.equal(json.code, 4);
    const document = JSON.parse(json.out) as { backup: { manifest: { incomplete: string[] } } };
    assert.deepEqual(document.backup.manifest.incomplete, LACKS);
    assert.equal((JSON.parse(json.err) as { type: string }).type, 'warning');
  });

  it('is marked in list and show, which exit with 0', async () => {
    const world = { backups: [made] };
    const list = await run(['list'], world);
    assert.equal(list.code, 0);
    assert.match(list.out, /INCOMPLETE/);
    const show = await run(['show', made.manifest.id], world);
    assert.equal(show.code, 0);
    for (const id of LACKS) assert.match(show.out, new RegExp(`INCOMPLETE +without ${id}`));
  });

  it('is not mentioned for a complete backup, which exits with 0', async () => {
    const whole = {
      operations: { backup: () => Promise.resolve({ backup: backup() }) },
      backups: [backup()],
    };
    const { code, out, err } = await run(['backup', 'prod'], whole);
    assert.equal(code, 0);
    assert.doesNotMatch(out + err + (await run(['list'], whole)).out, /incomplete/i);
  });
});

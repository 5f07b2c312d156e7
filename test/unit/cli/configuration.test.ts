import assert from 'node:assert/strict';
import { backup, cluster, run } from './mocks';

describe('configuration warnings', () => {
  const warnings = [{ line: 4, offset: 9, cluster: 'prod', message: '1m is a minute.' }];
  const world = { config: { warnings } };

  it('are printed once, and do not stop the command', async () => {
    const { code, err } = await run(['status', '--offline'], world);
    assert.equal(code, 4);
    assert.match(err, /^Warning: \/home\/me\/cluster-backup\.jsonc:4: 1m is a minute\.$/m);
    assert.equal(err.match(/1m is a minute/g)?.length, 1);
  });

  it('are lines of JSON with --json', async () => {
    const { err } = await run(['status', '--offline', '--json'], world);
    assert.match(err, /"type":"warning".*:4: 1m is a minute/);
  });
});

describe('a cluster with an invalid configuration', () => {
  const problem = (name: string, line: number) => ({
    line,
    offset: 0,
    cluster: name,
    message: `Cluster "${name}": "adress" is not a known field.`,
  });
  const kept = cluster({ policy: { schedules: [{ interval: '1d', count: 7 }] } });
  const config = { clusters: [kept], problems: [problem('test', 7), problem('stage', 9)] };

  for (const argv of [
    ['manage', 'sheet'],
    ['agent', 'alerts'],
    ['agent', 'unit', 'systemd'],
    ['list'],
  ]) {
    it(`is named by "${argv.join(' ')}", which then fails`, async () => {
      const { code, out, err } = await run(argv, { config, backups: [backup()] });
      assert.equal(code, 2);
      assert.match(err, /jsonc:7: Cluster "test"/);
      assert.match(err, /jsonc:9: Cluster "stage"/);
      assert.match(out, /prod/, 'the others are there');
    });
  }

  it('is named as missing on the recovery sheet, unless another cluster was requested', async () => {
    assert.match(
      (await run(['manage', 'sheet'], { config })).out,
      /Missing on this page: `test`, `stage`/,
    );
    const { code, out } = await run(['manage', 'sheet', 'prod'], { config });
    assert.equal(code, 0);
    assert.doesNotMatch(out, /Missing/);
  });

  it('does not make a list say that there are no backups', async () => {
    assert.doesNotMatch((await run(['list'], { config })).err, /No backups/);
    assert.match((await run(['list'])).err, /No backups/);
  });

  it('is named when a backup is not found, because the backup may belong to it', async () => {
    const { err } = await run(['show', '01M7ZEBK9S'], { config, operations: {} });
    assert.match(err, /Not searched: .*Cluster "test"/);
  });
});

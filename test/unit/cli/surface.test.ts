import assert from 'node:assert/strict';
import { COMMAND_GROUPS } from '../../../src/cli/commandGroups';
import { backup, type CliScenario, cluster, ID, paramsOfCall, run } from './mocks';

const call = (line: string, world: CliScenario = {}) =>
  run(line.split(' '), { backups: [backup()], ...world });

describe('The help of the command line', () => {
  it('fits one screen, with the common commands first', async () => {
    const { out } = await call('--help');
    const lines = out.trimEnd().split('\n');
    assert.ok(lines.length <= 30, out);
    assert.ok(lines.every(({ length }) => length <= 80));
    const names = lines.flatMap((line) => /^ {2}(\w+)/.exec(line)?.[1] ?? []);
    assert.deepEqual(names.slice(0, 5), ['backup', 'status', 'restore', 'diff', 'verify']);
    assert.equal((await call('help')).out, out);
  });

  it('is short for each command', async () => {
    for (const name of Object.values(COMMAND_GROUPS).flatMap((group) => Object.keys(group))) {
      const { out } = await call(`${name} --help`);
      assert.ok(out.split('\n').length <= 45, out);
    }
  });

  it('names rare options, and explains them with --verbose', async () => {
    assert.match((await call('help backup')).out, /^More options[^]*--new-cluster/m);
    assert.match((await call('backup --help --verbose')).out, /^ {2}--new-cluster +back up /m);
  });
});

describe('A mistyped command line', () => {
  for (const [line, meant] of Object.entries({
    lsit: 'list',
    'creat prod': 'backup',
    docter: 'status --deep',
    'create prod --quiet': 'backup',
    'pin prod': 'manage pin',
    pni: 'manage pin',
    'manage lable': 'manage label',
    'manage restore': 'restore',
    'agent unti': 'agent unit',
    'backup create prod': 'backup',
    'help rollback': 'restore',
    '--config x check': 'verify',
    revert: 'undo',
    snapshot: 'backup',
    snapshots: 'list',
    rm: 'manage delete',
    forget: 'prune',
    search: 'find',
    log: 'history',
    test: 'verify --restore',
    config: 'init',
  })) {
    it(`"${line}" leads to "${meant}"`, async () => {
      const { code, err, calls } = await call(line);
      assert.equal(code, 2);
      assert.ok(err.includes(`Did you mean "cluster-backup ${meant}"?`), err);
      assert.deepEqual(calls, []);
    });
  }

  it('gets a suggestion for an option', async () => {
    assert.match((await call('restore prod --dryrun')).err, /Did you mean "--dry-run"\?/);
    assert.match((await call('restore prod --namespace a')).err, /Did you mean "--only"\?/);
    assert.match((await call('manage pin a --jsn')).err, /"--json".*manage pin --help/);
  });
});

describe('The listed commands', () => {
  it('back up the only cluster, and never choose among several', async () => {
    const operations = { backup: () => Promise.resolve({ backup: backup() }) };
    assert.equal((await call('backup', { operations })).code, 0);
    const config = { clusters: [cluster(), cluster({ name: 'staging' })] };
    const { code, err } = await call('backup', { operations, config });
    assert.equal(code, 2);
    assert.match(err, /prod and staging/);
  });

  it('read the contents for an option that needs them', async () => {
    assert.ok(paramsOfCall(await call('show prod --kvdetails'), 'inspect'));
  });

  it('change nothing in a dry run', async () => {
    const deleted = await call(`manage delete ${ID} --dry-run`);
    assert.match(deleted.out, /Would delete/);
    assert.match((await call('verify prod --restore --dry-run')).err, /only for backups on a plat/);
    assert.ok(deleted.calls.every(({ name }) => name !== 'remove'));
  });

  it('refuse the options of a rehearsal without --restore', async () => {
    assert.match((await call('verify prod --remove x')).err, /need --restore/);
  });
});

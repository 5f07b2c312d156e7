import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { Command } from 'commander';
import { COMMAND_GROUPS } from '../../../src/cli/commandGroups';
import { configErrors } from '../../../src/core/config/configErrors';
import { coreErrors } from '../../../src/core/errors';
import { backupFolderErrors } from '../../../src/host/fs/errors';
import { paramsOfCall, backup, cluster, ID, run } from './mocks';

const done = { backup: () => Promise.resolve({ backup: backup() }) };

describe('The argument parser of the command line', () => {
  it('finds each command under its own name', async () => {
    const commands = Object.values(COMMAND_GROUPS).flatMap((group) => Object.entries(group));
    for (const [name, { load }] of commands) {
      const program = new Command();
      (await load())(program, () => () => Promise.resolve());
      assert.equal(program.commands[0]?.name(), name);
    }
  });

  it('passes label and mode to create', async () => {
    const outcome = await run(['backup', 'prod', '--label', 'nightly', '--mode', 'stale'], {
      operations: done,
    });
    assert.equal(outcome.code, 0);
    const { mode, label, origin } = paramsOfCall(outcome, 'backup') as Record<string, unknown>;
    assert.deepEqual(
      { mode, label, origin },
      {
        mode: 'stale',
        label: 'nightly',
        origin: { kind: 'manual' },
      },
    );
  });

  for (const [name, argv] of Object.entries({
    'no command': [],
    'an unknown command': ['creat', 'prod'],
    'an unknown option': ['list', '--nope'],
    'a missing argument': ['show'],
    'one argument too many': ['show', 'a', 'b'],
    'a missing value': ['backup', 'prod', '--label'],
    'a bad choice': ['show', 'x', '--format', 'xml'],
    'a bad number': ['show', 'x', '--kvdetails', '--kvdepth', 'two'],
    'a key filter without --kvdetails': ['show', 'x', '--kvfilter', 'a'],
    'no target for the restore of a file': ['restore', '-', '--yes'],
    'an unknown cluster': ['backup', 'nope'],
    'a bad label': ['backup', 'prod', '--label', ' '],
    'a variable that is not set': [
      'restore',
      ID,
      '--to',
      'prod',
      '--yes',
      '--check-token-env',
      'T',
    ],
  })) {
    it(`treats ${name} as a usage error, and says what to do`, async () => {
      const outcome = await run(argv, { backups: [backup()] });
      assert.equal(outcome.code, 2);
      assert.equal(outcome.out, '');
      assert.match(outcome.err, /^Error: .+ \[[a-zA-Z]+\.[a-zA-Z]+\]\nNext: .+\n$/m);
      const json = await run([...argv, '--json'], { backups: [backup()] });
      assert.equal(json.code, 2);
      assert.equal(json.out, '');
      assert.equal((JSON.parse(json.err) as { category: string }).category, 'usage');
    });
  }

  it('points a new user to init', async () => {
    assert.match((await run([], {})).err, /^Next: .*"cluster-backup init"/m);
  });

  it('prints help and version on stdout, and exits with 0', async () => {
    const help = await run(['--help']);
    assert.equal(help.code, 0);
    for (const command of ['status', 'backup', 'list', 'show', 'verify', 'restore']) {
      assert.match(help.out, new RegExp(`^ {2}${command} `, 'm'));
    }
    assert.match(help.out, /Exit codes: 0 done/);
    assert.deepEqual(
      help.out.split('Exit codes')[1]?.match(/\d+/g),
      '0 1 2 3 4 130 137'.split(' '),
    );
    assert.equal((await run(['restore', '--help'])).code, 0);
    assert.match((await run(['--version'])).out, /^\d+\.\d+\.\d+\n$/);
  });

  it('exits with the code of the error’s category', async () => {
    const failing = (error: Error) =>
      run(['backup', 'prod'], { operations: { backup: () => Promise.reject(error) } });
    const message = 'Something.';
    assert.equal((await failing(backupFolderErrors.diskFull({ message }))).code, 1);
    assert.equal((await failing(new TypeError('a bug'))).code, 1);
    assert.equal((await failing(coreErrors.unsupported({ message }))).code, 2);
    assert.equal((await failing(backupFolderErrors.locked({ message }))).code, 3);
    assert.equal((await failing(configErrors.secretMissing({ message }))).code, 3);
    assert.equal((await failing(coreErrors.cancelled({ message }))).code, 130);
  });

  it('gives the details of an error only with --verbose', async () => {
    const operations = { backup: () => Promise.reject(new TypeError('a bug')) };
    const plain = await run(['backup', 'prod'], { operations });
    assert.doesNotMatch(plain.err, /at .*arguments\.test/);
    assert.match(plain.err, /\[core\.unexpected\]/);
    const verbose = await run(['backup', 'prod', '--verbose'], { operations });
    assert.match(verbose.err, /at .*arguments\.test/);
  });
});

describe('The configuration of the command line', () => {
  let folder: string;
  before(async () => (folder = await mkdtemp(join(tmpdir(), 'cluster-backup-cli-'))));
  after(() => rm(folder, { recursive: true }));

  it('comes from --config, then CLUSTER_BACKUP_CONFIG, then the user’s own file', async () => {
    const file = async (argv: string[], env: Record<string, string>) =>
      paramsOfCall(await run(['list', ...argv], { env, cwd: folder }), 'readConfig');
    const env = { CLUSTER_BACKUP_CONFIG: '/etc/b.jsonc' };
    assert.equal(await file(['--config', 'a.jsonc'], env), join(folder, 'a.jsonc'));
    assert.equal(await file([], env), resolve(folder, '/etc/b.jsonc'));
    assert.equal(await file([], { CLUSTER_BACKUP_CONFIG: '' }), '/home/me/cluster-backup.jsonc');
  });

  it('is never read from the current folder, whose file is only mentioned in errors', async () => {
    await writeFile(join(folder, 'cluster-backup.jsonc'), '{}');
    const outcome = await run(['backup', 'other'], { cwd: folder });
    assert.equal(paramsOfCall(outcome, 'readConfig'), '/home/me/cluster-backup.jsonc');
    assert.equal(outcome.code, 2);
    assert.match(outcome.err, /clusters: prod\. .*cluster-backup\.jsonc in this folder/);
    const none = await run(['list'], { cwd: folder, noConfig: true });
    assert.match(none.err, /\[cli\.noConfiguration\]\nNext: .*cluster-backup\.jsonc in this/);
  });

  it('is refused if its defaults are invalid, because a backup might not be encrypted', async () => {
    const problems = [{ message: '"encryption": Invalid input.', offset: 0, line: 3 }];
    const outcome = await run(['backup', 'prod'], { config: { problems }, operations: done });
    assert.equal(outcome.code, 2);
    assert.match(
      outcome.err,
      /cluster-backup\.jsonc:3: "encryption": Invalid input\. \[config\.inv/,
    );
    assert.equal(paramsOfCall(outcome, 'backup'), undefined);
  });

  it('keeps the valid clusters usable if one is invalid, and reports that one', async () => {
    const problems = [{ cluster: 'dev', message: 'Cluster "dev": no.', offset: 0, line: 9 }];
    const world = { config: { clusters: [cluster()], problems }, operations: done };
    assert.equal((await run(['backup', 'prod'], world)).code, 0);
    assert.match(
      (await run(['backup', 'dev'], world)).err,
      /:9: Cluster "dev": no\. \[config\.inv/,
    );
    const listed = await run(['status', '--offline'], world);
    assert.match(listed.out, /^prod /m);
    assert.equal(listed.code, 2);
  });
});

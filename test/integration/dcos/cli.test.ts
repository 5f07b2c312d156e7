import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../../programs/folders';
import { waitFor } from '../../programs/wait';
import type { DcosSettings, DcosMock } from '../../mocks/dcos/contract';
import { startDcosMock } from '../../mocks/dcos/server';
import { hostedOutputSchemas, outputSchemas } from '../cli/support/outputSchemas';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { CREATE, DELETE, POLL, RESTORE } from './fixture';
import { runDoctor, runSuggestedFix } from '../agent/support/doctorChecks';

describe('The command line against the mock of DC/OS', function () {
  this.timeout(400_000);
  let server: DcosMock;
  let settings: DcosSettings;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let places = 0;
  /** All that was printed. */
  let output = '';

  before(async () => {
    server = await startDcosMock({ tls: true });
    settings = structuredClone(server.settings);
    folder = await temporaryFolder('cli-dcos');
  });
  after(async () => {
    await server.close();
    await folder.remove();
  });
  beforeEach(async () => {
    server.clear();
    server.injectFault(undefined);
    server.injectBackupFault(undefined);
    server.injectRestoreFault(undefined);
    Object.assign(server.settings, structuredClone(settings));
    const { address, caFile, admin } = server;
    at = new CliWorkspace(join(folder.path, String(++places)), { DCOS_PW: admin.password });
    const login = { user: admin.user, password: { env: 'DCOS_PW' } };
    const entry = { system: 'dcos', address, caFile, ...login };
    await at.configure({ prod: entry, hasty: { ...entry, timeouts: { silence: 1 } } });
  });

  const call = async (args: string[], code = 0, env: Record<string, string> = {}) => {
    const result = await at.run([...args, '--verbose'], env);
    output += result.out + result.err;
    assert.equal(result.code, code, `${args.join(' ')}: ${result.err}`);
    return result;
  };
  const json = async (args: string[], code = 0): Promise<unknown> =>
    JSON.parse((await call([...args, '--json'], code)).out);
  const count = (line: RegExp) =>
    server.requests.filter(({ method, path }) => line.test(`${method} ${path}`)).length;
  const until = (what: string, isSo: () => boolean) =>
    waitFor(what, () => Promise.resolve(isSo() || undefined), { timeoutMs: 60_000, everyMs: 20 });
  const create = async (label: string) =>
    hostedOutputSchemas.create.parse(await json(['backup', 'prod', '--label', label])).hosted;

  it('reports in "status --deep" a platform without backups, with the command that makes one', async () => {
    const found = await runDoctor(at);
    assert.equal(found('backups').state, 'bad');
    assert.match(found('rehearsal').message, /can't be rehearsed/);
    await runSuggestedFix(at, found('backups'), '--yes');
    assert.notEqual((await runDoctor(at))('backups').state, 'bad');
  });

  it('shows the plan of a backup, then creates, lists, filters and shows the backup', async () => {
    const { plan } = hostedOutputSchemas.createPlan.parse(
      await json(['backup', 'prod', '--dry-run']),
    );
    const codes = plan.items.map(({ code }) => code);
    for (const code of ['dcos.marathonRestarts', 'dcos.covers', 'dcos.staysThere']) {
      assert.ok(codes.includes(code), codes.join());
    }
    assert.equal(count(CREATE), 0);
    await call(['backup', 'prod', '--label', '.ab'], 2);
    assert.equal(count(CREATE), 0);

    const made = await create('nightly');
    assert.deepEqual([made.name, made.state, made.stateText], ['nightly', 'ready', 'STATUS_READY']);
    const { out, err } = await call(['backup', 'prod', '--label', 'weekly']);
    assert.match(out, /^Backed up "prod": weekly-[0-9a-f-]{36}, ready\n/);
    assert.match(err, /Marathon restarts/);
    assert.match(err, /The restart itself stops no task/);
    assert.match(err, /Covers: Only Marathon’s state/);
    assert.deepEqual(await at.backupFolderFiles(), []);

    const list = async (...args: string[]) =>
      hostedOutputSchemas.list
        .parse(await json(['list', 'prod', '--platform', ...args]))
        .hosted.map(({ name }) => name);
    assert.deepEqual(await list(), ['weekly', 'nightly']);
    assert.deepEqual(await list('--label', 'night'), ['nightly']);
    assert.deepEqual(await list('--state', 'failed'), []);

    const shown = hostedOutputSchemas.show.parse(
      await json(['show', 'nightly', '--cluster', 'prod']),
    );
    assert.deepEqual(shown.hosted, made);
    const text = (await call(['show', made.id.slice(0, 12), '--cluster', 'prod'])).out;
    assert.match(text, new RegExp(`^ID +${made.id}$`, 'm'));
    assert.match(text, /^DC\/OS version +2\.1$/m);
    assert.match(text, /^Kept +Until /m);
    assert.match(text, /^marathon +ready$/m);
    await call(['show', 'no-such-backup', '--cluster', 'prod'], 2);
  });

  it('plans a restore, and runs it after a confirmation and a safety backup', async () => {
    const before = structuredClone(server.groups);
    const { id } = await create('good-day');
    server.groups = { id: '/', apps: [{ id: '/late' }] };
    const dry = hostedOutputSchemas.restore.parse(
      await json(['restore', id, '--to', 'prod', '--dry-run']),
    );
    assert.deepEqual([dry.restored, dry.plan.possible, dry.plan.safetyBackup], [false, true, true]);
    const killed = dry.plan.items.find(({ code }) => code === 'dcos.tasksKilled');
    assert.equal(killed?.destructive, true);
    const { err } = await call(['restore', id, '--to', 'prod'], 2);
    assert.match(err, /\[cli\.confirmationNeeded\]/);
    assert.equal(count(RESTORE), 0);

    const done = hostedOutputSchemas.restore.parse(
      await json(['restore', id, '--to', 'prod', '--yes']),
    );
    assert.equal(done.restored, true);
    assert.match(done.safetyBackup ?? '', /^before-restore-/);
    assert.equal(done.hosted?.restores?.[0]?.state, 'ready');
    assert.deepEqual(server.groups, before);
    assert.equal(count(RESTORE), 1);

    const without = ['restore', id, '--to', 'prod', '--yes', '--no-safety-backup'];
    const again = await call(without);
    assert.match(again.out, /WARNING: No safety backup/);
    assert.match(again.out, /Restored "prod" from good-day\./);
    assert.equal(count(CREATE), 2);
    const { out } = await call(['show', id, '--cluster', 'prod']);
    assert.match(
      out,
      /^Restore \d+ from this backup: done.*\n +Time +\d{4}-\d\d-\d\d .* (ago|\(just now)\)$/m,
    );
  });

  it('deletes only the confirmed backup', async () => {
    const other = server.addBackup('night-long');
    const id = server.addBackup('night');
    const dry = hostedOutputSchemas.delete.parse(
      await json(['manage', 'delete', 'night', '--cluster', 'prod', '--dry-run']),
    );
    assert.deepEqual([dry.deleted, dry.plan.backup.id], [false, id]);
    assert.match(
      (await call(['manage', 'delete', id, '--cluster', 'prod'], 2)).err,
      /\[cli\.confirmationNeeded\]/,
    );
    assert.equal(count(DELETE), 0);
    const done = hostedOutputSchemas.delete.parse(
      await json(['manage', 'delete', 'night', '--cluster', 'prod', '--yes']),
    );
    assert.equal(done.deleted, true);
    assert.deepEqual(
      server.backups.map((one) => one.id),
      [other],
    );
    const last = hostedOutputSchemas.delete.parse(
      await json(['manage', 'delete', other, '--cluster', 'prod', '--dry-run']),
    );
    assert.deepEqual(
      last.plan.items.map(({ code }) => code),
      ['dcos.lastBackup'],
    );
  });

  it('reports the cause of a failure and exits with 1, or with 3 for a refusal', async () => {
    server.injectBackupFault({ kind: 'fails', reason: 'no space left on device' });
    const failed = await call(['backup', 'prod', '--label', 'broken', '--json'], 1);
    const told = failed.err.split('\n').filter((text) => text.includes('"type":"error"'));
    const error = outputSchemas.errorLine.parse(JSON.parse(told[0] ?? ''));
    assert.equal(error.code, 'dcos.backupFailed');
    assert.match(error.message, /marathon: no space left on device/);
    const shown = hostedOutputSchemas.show.parse(
      await json(['show', 'broken', '--cluster', 'prod']),
    );
    assert.equal(shown.hosted.error, 'marathon: no space left on device');
    assert.equal(shown.hosted.parts?.[0]?.error, 'no space left on device');
    const listed = await call(['list', 'prod', '--platform']);
    assert.match(listed.err, /marathon of broken failed: no space left on device/);
    const refused = await call(['restore', 'broken', '--to', 'prod', '--yes'], 3);
    assert.match(refused.err, /\[core\.notRestorable\]/);

    server.injectBackupFault({ kind: 'stuck' });
    const stuck = await call(['backup', 'hasty', '--label', 'stuck-one'], 1);
    assert.match(stuck.err, /Last status: STATUS_BACKING_UP.*\[dcos\.silent\]/s);
    assert.match((await call(['backup', 'prod'], 3)).err, /making the backup stuck-one-/);
    const { err } = await call(['list', 'prod', '--platform'], 3, { DCOS_PW: 'a wrong password' });
    assert.match(err, /\[dcos\.badLogin\]/);
    assert.ok(!err.includes('a wrong password'));
  });

  it('exports Marathon’s groups into the backup folder, and compares them with the live ones', async () => {
    const made = await call(['backup', 'prod', '--mode', 'export', '--label', 'groups']);
    assert.match(made.out, /^Exported "prod"/);
    assert.equal(count(CREATE), 0);
    const [file = ''] = (await at.backupFolderFiles()).filter((name) =>
      name.endsWith('.marathon.json'),
    );
    assert.ok(file, 'no export lies in the backup folder');
    const { backups } = outputSchemas.list.parse(await json(['list', 'prod']));
    const id = backups[0]?.manifest.id ?? '';
    await call(['verify', id]);
    await call(['diff', id]);
    server.groups.apps = [{ id: '/new', cmd: 'sleep 1' }];
    const added = await call(['diff', id, '--only', 'marathonApp//new'], 1);
    assert.match(added.out, /^\+.*sleep 1/m);
  });

  it('lets a second backup wait while one is running', async () => {
    server.settings.backup = { looks: 100, milliseconds: 0 };
    const first = at.start(['backup', 'prod', '--label', 'first-one']);
    await until('it to be looked at', () => count(POLL) > 0);
    const second = at.start(['backup', 'prod', '--label', 'second-one']);
    let said = '';
    second.child.stderr?.on('data', (text: string) => (said += text));
    await until('the second one to wait', () => said.includes('Waiting for the backup'));
    second.child.kill('SIGINT');
    assert.equal((await second.result).code, 130, said);
    server.settings.backup = { looks: 0, milliseconds: 0 };
    first.child.kill('SIGINT');
    const cancelled = await first.result;
    assert.equal(cancelled.code, 130, cancelled.err);
    assert.match(cancelled.err, /first-one .*no longer .*followed/);
    assert.equal(count(CREATE), 1);
  });

  for (const [name, args, line] of [
    ['a backup', ['backup', 'prod', '--label', 'cut-off'], CREATE],
    ['a restore', ['restore', 'good-day', '--to', 'prod', '--yes', '--no-safety-backup'], RESTORE],
  ] as const) {
    it(`sends no request twice if killed during ${name}, and the next run reports its state`, async () => {
      server.addBackup('good-day');
      server.settings.backup = server.settings.restore = { looks: 6, milliseconds: 0 };
      const { child, result } = at.start([...args]);
      const before = count(POLL);
      await until('it to be begun', () => count(line) > 0);
      await until('it to be looked at', () => count(POLL) > before);
      child.kill('SIGKILL');
      await result;
      // The next backup is refused because the service is still busy, not because of our lock.
      const busy = await call(['backup', 'prod', '--label', 'after-it'], 3);
      assert.match(busy.err, /making the backup cut-off-|restoring the backup good-day-/);
      await waitFor(
        'the service to be done',
        async () => {
          const { hosted } = hostedOutputSchemas.list.parse(
            await json(['list', 'prod', '--platform']),
          );
          const open = (state: string) => state === 'inProgress' || state === 'restoring';
          return (
            hosted.every((one) => !open(one.state) && !one.restores?.some((r) => open(r.state))) ||
            undefined
          );
        },
        { timeoutMs: 100_000, everyMs: 50 },
      );
      assert.equal(count(line), 1);
      await waitFor(
        'the journal to say that it was cut off',
        async () => {
          const { activities } = outputSchemas.activities.parse(
            await json(['manage', 'activities']),
          );
          return activities.some(({ state }) => state === 'interrupted') || undefined;
        },
        { timeoutMs: 100_000, everyMs: 500 },
      );
      server.settings.backup = { looks: 0, milliseconds: 0 };
      assert.equal((await create('after-it')).state, 'ready');
    });
  }

  // In its own block, because mocha would run a bare test before the other blocks.
  describe('afterwards', () => {
    it('leaves no password or token in the output or in any file', async () => {
      const files = await readdir(folder.path, { recursive: true, withFileTypes: true });
      const texts = await Promise.all(
        files
          .filter((file) => file.isFile())
          .map((file) => readFile(join(file.parentPath, file.name), 'utf8')),
      );
      assert.ok(output.length > 1000 && texts.length > 5);
      for (const text of [output, ...texts]) {
        assert.ok(!text.includes(server.admin.password));
        assert.doesNotMatch(text, /eyJ[\w-]+\.[\w-]+\./);
      }
    });
  });
});

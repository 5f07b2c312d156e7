import assert from 'node:assert/strict';
import { chmod, cp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { launcherIn } from '../../../src/runtime/program/placeProgram';
import type { RunningConsul } from '../../programs/consul/server';
import { sharedConsul } from '../../programs/consul/shared';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { CLI } from '../cli/support/cliWorkspace';
import { PageReader } from '../cli/support/pageReader';

/**
 * What each release has installed for cron: the crontab, the secrets and the launcher. Only their paths were changed,
 * to those of npm in /usr/local. Never make one again with a later release. Releases before 0.5.0 installed nothing,
 * and agent/owningSystemd begins with a stored unit.
 */
const STORED = join(repositoryRoot, 'test/support/stored/schedules');
const RELEASES = ['0.5.0', '0.6.0', '0.7.0', '1.0.0'];
const PASSPHRASE = 'it\'s "a" $passphrase of 2026';
const SETTINGS = '.config/cluster-backup';

describe('A schedule that a release has installed', function () {
  this.timeout(180_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let reader: PageReader;

  before(async () => (consul = await sharedConsul()));
  beforeEach(async () => (folder = await temporaryFolder('schedules')));
  afterEach(() => folder.remove());

  /** Leaves a machine on which npm has replaced the release with this build. */
  async function updateFrom(release: string): Promise<void> {
    const dist = join(folder.path, 'usr/local/lib/node_modules/cluster-backup/dist');
    await cp(dirname(CLI), dist, { recursive: true });
    reader = await new PageReader(folder.path).install({ 'cluster-backup': join(dist, 'cli.js') });
    const stored = join(STORED, release);
    for (const entry of await readdir(stored, { recursive: true, withFileTypes: true })) {
      if (!entry.isFile()) continue;
      const source = join(entry.parentPath, entry.name);
      const target = source.replace(stored, folder.path);
      const text = await readFile(source, 'utf8');
      await cp(source, target);
      await writeFile(target, text.replaceAll(/\/(home\/ops|usr\/local)\b/g, `${folder.path}$&`));
      await chmod(target, target === launcherIn(reader.home) ? 0o755 : 0o600);
    }
  }

  /** A new name makes a backup due. Only the schedule's own secret can encrypt it. */
  async function assertCronBacksUp(name: string, passphrase = PASSPHRASE): Promise<void> {
    const cluster = {
      system: 'consul',
      address: consul.address,
      encryption: { passphrase: { env: 'PW' } },
      policy: { schedules: [{ interval: '1y', count: 2 }] },
    };
    const config = { backupFolder: `~/${name}-backups`, clusters: { [name]: cluster } };
    await writeFile(join(reader.home, SETTINGS, 'cluster-backup.jsonc'), JSON.stringify(config));
    assert.equal(await reader.runCron(), '');
    await writeFile(join(reader.home, 'given'), passphrase);
    // With other folders, the command finds no stored secret.
    const withoutStore = 'CLUSTER_BACKUP_HOME=~/other GIVEN="$(cat given)" cluster-backup';
    await reader.type(`${withoutStore} verify ~/${name}-backups/*/*.gpg --passphrase-env GIVEN`);
  }

  for (const release of RELEASES)
    it(`${release}: makes backups after the update, and after "agent start"`, async () => {
      await updateFrom(release);
      await assertCronBacksUp('updated');
      await reader.type('cluster-backup agent start');
      const crontab = await readFile(join(folder.path, 'crontab'), 'utf8');
      assert.match(crontab, /^[^\n]*\n$/);
      assert.ok(crontab.includes(`${launcherIn(reader.home)} agent`), crontab);
      await rm(join(reader.home, SETTINGS, 'secrets'), { force: true });
      await assertCronBacksUp('started');
    });

  it('gets a changed passphrase by the printed command, if it loads a file of its own', async () => {
    await updateFrom('0.7.0');
    await assertCronBacksUp('prod');
    const changed = 'another passphrase of 2027';
    const change = `PW='${changed}' cluster-backup manage passphrase prod --change </dev/null`;
    const shown = (await reader.type(change, [], 4)).replace(/\s+/g, ' ');
    const [, command = ''] = /previous passphrase\. Run "(.*?)"/.exec(shown) ?? assert.fail(shown);
    await reader.type(command);
    await assertCronBacksUp('changed', changed);
  });
});

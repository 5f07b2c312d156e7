import assert from 'node:assert/strict';
import { mkdir, readFile, readdir, symlink, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { parse } from 'jsonc-parser';
import { sharedConsul } from '../../programs/consul/shared';
import type { RunningConsul } from '../../programs/consul/server';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { run } from '../../programs/processes';
import { CLI } from './support/cliWorkspace';
import { withoutLocalServers } from '../../support/machines/isolation';

/** Returns the lines of an output without what differs from run to run. */
function shapeOf(output: string): string[] {
  return output
    .replace(/\b[\dA-Z]{26}\b/g, 'ID')
    .replace(/-[\da-z]{6}\.snap/g, '-ID.snap')
    .replace(/\d+(\.\d+)*/g, 'N')
    .replace(/just now|N min/g, 'AGE')
    .replace(/ +/g, ' ')
    .trim()
    .split('\n');
}

describe('The guide, with its commands as printed', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let consul: RunningConsul;

  before(async () => {
    [folder, consul] = await Promise.all([temporaryFolder('guide'), sharedConsul()]);
    await consul.request('PUT', '/v1/kv/app/config', { body: 'a value' });
    for (const path of ['home/ops', 'mnt/nas', 'usr/local/bin']) {
      await mkdir(join(folder.path, path), { recursive: true });
    }
    await symlink(CLI, join(folder.path, 'usr/local/bin/cluster-backup'));
    await symlink(process.execPath, join(folder.path, 'usr/local/bin/node'));
  });
  after(() => folder.remove());

  it('prints what the page shows, and leads to an encrypted backup and its copy by cron', async () => {
    const top = folder.path;
    const page = (await readFile(join(repositoryRoot, 'docs/guide.md'), 'utf8'))
      .replace(/\/(home\/ops|mnt\/nas|usr\/local\/bin)/g, `${top}/$1`)
      .replaceAll('http://127.0.0.1:8500', consul.address);
    const blocks = (language: string) =>
      [...page.matchAll(new RegExp(`^\`{3}${language}\\n(.*?)^\`{3}$`, 'gms'))].map(
        ([, text = '']) => text,
      );
    const [passphrase = '', init = '', once = '', proof = '', ...more] = blocks('sh');
    const [added = '', made = '', proven = ''] = blocks('text');
    const [configuration = ''] = blocks('jsonc');
    assert.deepEqual(more, []);

    const HOME = join(top, 'home/ops');
    const PATH = [join(top, 'usr/local/bin'), dirname(consul.program), process.env['PATH']];
    const env = {
      HOME,
      PATH: PATH.join(delimiter),
      ...withoutLocalServers(top),
      CONSUL_HTTP_ADDR: consul.address,
    };
    const exports = passphrase.match(/^export .*\n/gm)?.join('') ?? '';
    const assertPrints = async (commands: string, shown: string) => {
      const printed = await run('sh', ['-ec', `exec 2>&1\n${exports}${commands}`], { env });
      assert.deepEqual(shapeOf(printed), shapeOf(shown));
    };

    await assertPrints(passphrase + init, added);
    const file = join(HOME, '.config/cluster-backup/cluster-backup.jsonc');
    const clustersIn = (text: string) => (parse(text) as { clusters: unknown }).clusters;
    assert.deepEqual(clustersIn(await readFile(file, 'utf8')), clustersIn(configuration));
    await writeFile(file, configuration);
    await assertPrints(once, made);
    await assertPrints(proof, proven);

    // With a new backup folder, a backup is due again.
    await writeFile(file, configuration.replace('{', '{ "backupFolder": "~/next-night",'));
    const [path = '', line = ''] = blocks('crontab').join('').split('\n');
    const command = line.split(' ').slice(5).join(' ');
    const cron = ['-i', `HOME=${HOME}`, path, '/bin/sh', '-c', `${command} 2>&1`];
    assert.equal(await run('env', cron), '');
    const copies = await readdir(join(top, 'mnt/nas/backups/prod'));
    assert.equal(copies.filter((name) => name.endsWith('.snap.gpg')).length, 2);
  });
});

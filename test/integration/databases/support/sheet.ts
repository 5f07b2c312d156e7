import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ensureDebianPackage } from '../../../programs/debian';
import { ensureCompose } from '../../../programs/docker/compose';
import { noLog } from '../../../programs/log';
import { followSheet } from '../../../support/machines/followSheet';
import type { DatabaseMachine } from './databaseMachine';

/**
 * Prints the recovery sheet, and runs its commands on a machine without Cluster Backup.
 *
 * @param options.edit does what a careless reader would
 * @returns their output
 */
export async function followSheetOn(
  { cli, machine }: DatabaseMachine,
  { edit = (sheet: string) => sheet, programs = [] as string[] } = {},
): Promise<string> {
  const { engine, site, srv } = machine;
  const sheet = await cli.run(['manage', 'sheet']);
  assert.equal(sheet.code, 0, sheet.err);
  const root = (await engine.docker('info', '--format', '{{.DockerRootDir}}')).trim();
  const jq = await ensureDebianPackage('jq', 'jq', noLog);
  const { out } = await followSheet(edit(sheet.out), {
    folder: site.folder,
    passphrase: 'a long passphrase',
    from: cli.backupFolder,
    programs: [engine.cli, jq, 'chmod', 'chown', 'gzip', 'rm', 'uname', ...programs],
    mounts: {
      [cli.backupFolder]: cli.backupFolder,
      [engine.socket]: engine.socket,
      '/usr/libexec/docker/cli-plugins/docker-compose': await ensureCompose(noLog),
    },
    writable: [srv, join(root, 'volumes')],
  });
  return out;
}

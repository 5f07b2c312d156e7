import type { RunningEngine } from '../../programs/docker/engine';
import type { Backup, BackupRequest } from './apiSchemas';
import { importUcp, NO_LOG_OR_NETWORK, SOCKET_MOUNT } from './image';

/**
 * Creates a backup as the API does: UCP writes it to the manager's disk, as nobody:nogroup.
 *
 * @throws an error whose message becomes the backup's `shortError`
 */
export async function backUpToDisk(
  engine: RunningEngine,
  version: string,
  backup: Backup,
  request: BackupRequest,
): Promise<void> {
  const image = await importUcp(engine, version);
  await engine
    .docker(
      'run',
      '--rm',
      '--name',
      'ucp',
      ...NO_LOG_OR_NETWORK,
      ...SOCKET_MOUNT,
      '--env',
      'UCP_AS_NOBODY=1',
      '--mount',
      `type=bind,src=${backup.backupPath},dst=/backup`,
      image,
      'backup',
      '--file',
      `/backup/${backup.fileName}`,
      `--include-logs=${String(request.includelogs)}`,
      ...(request.nopassphrase ? ['--no-passphrase'] : ['--passphrase', request.passphrase]),
    )
    .catch((error: unknown) => {
      throw new Error(extractCause(String(error)));
    });
}

/** Extracts only the cause, because the rest contains the command line with the passphrase. */
function extractCause(text: string): string {
  const [, quoted] = /level=fatal msg=("(?:[^"\\]|\\.)*")/.exec(text) ?? [];
  if (quoted !== undefined) return JSON.parse(quoted) as string;
  const [, plain] = /(?:FATA\[\d+\]|Error response from daemon:) (.*)/.exec(text) ?? [];
  return plain ?? 'unable to create the backup';
}

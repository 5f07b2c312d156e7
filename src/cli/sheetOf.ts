import { throwIfCancelled, toErrorInfo } from '../core/errors';
import type { ClusterConfig } from '../core/config/parse';
import { sheetCluster, type SheetCluster } from '../core/recoverySheet';
import type { Cli } from './cli';
import { resolvedDecryption } from './secrets';

/** Collects a cluster's current data for the recovery sheet. */
export async function sheetOf(
  cli: Cli,
  config: ClusterConfig,
  withSecret = false,
): Promise<SheetCluster> {
  const { name, vault, policy } = config;
  const { context, services, terminal } = cli;
  const { copyRemotes } = await import('../app/copyRemotes');
  const system = (await services.systems()).find(({ id }) => id === config.system);
  const backups = await (
    await services.openVault(vault, context.log)
  )
    .list(name)
    .catch((error: unknown) => {
      throwIfCancelled(context.signal);
      return toErrorInfo(error).message;
    });
  const copies = policy?.copies?.map(({ to }) => to) ?? [];
  return sheetCluster(config, system, {
    backups,
    remotes: await copyRemotes(copies, terminal.env),
    env: terminal.env,
    passphrase: withSecret ? (await resolvedDecryption(cli, config)).passphrase : undefined,
  });
}

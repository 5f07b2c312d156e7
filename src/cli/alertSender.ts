import type { AlertSender } from '../flows/backup/backupAlerts';
import type { Cli } from './cli';
import { createSecretLookup } from './secrets';

export function alertSender(cli: Cli): AlertSender {
  return {
    stored: createSecretLookup(cli, false),
    log: cli.context.log,
    send: async (params) => (await cli.operations()).notifyOfManualBackup(params, cli.context),
  };
}

import { isDeepStrictEqual } from 'node:util';
import { type UnopenedBackup, withUnopened } from '../../core/backups/observations';
import type { Hook } from '../../core/config/hooks';
import type { ClusterConfig } from '../../core/config/parse';
import type { SecretLookup, SecretNeed, SecretReference } from '../../core/config/secrets';
import type { RunContext } from '../../core/ports';
import { type RecoverySheetCluster, recoverySheetCluster } from '../../core/recovery/recoverySheet';
import { storageAddressesOf } from '../../core/recovery/repositorySteps';
import { verdictOf } from '../../core/verdict/verdict';
import { loadSystem } from '../../systems/catalog';
import { type VerdictSources, judgedCluster } from '../cluster/verdictSources';
import { userFolders } from '../../host/environment/userFolders';
import { rememberSheet } from '../../host/state/printedSheets';
import { describeCopyRemotes } from '../storage/copyRemotes';
import type { ManualBackup } from '../notifications/manualBackup';
import type { Runtime } from './runtime';
import { createVerdictOperations } from './verdictOperations';

interface SheetParams {
  config: ClusterConfig;
  sources: VerdictSources;
  unopened: UnopenedBackup | undefined;
}

interface NotificationParams {
  config: ClusterConfig;
  secrets: { need: SecretNeed; value: string | undefined }[];
}

interface NewRecipientParams extends NotificationParams {
  hook: Hook;
  /** The secrets that are not stored yet. */
  typed: [SecretReference, string][];
}

/** Operations that prepare for an emergency. They depend on the environment of the cluster's machine. */
export function createReadinessOperations(runtime: Runtime) {
  const { env, state } = runtime.options;
  const { clusterBackups } = createVerdictOperations(runtime);
  const senderOptions = (secrets: NotificationParams['secrets'], { log, signal }: RunContext) => {
    const defaultBackupFolder = userFolders(env).backupFolder;
    return { lookup: lookupIn(secrets), env, log, signal, defaultBackupFolder, state };
  };
  return {
    async recoverySheetCluster({ config, sources, unopened }: SheetParams, context: RunContext) {
      const access = await describeCopyRemotes(storageAddressesOf(config), env);
      const list = await clusterBackups({ ...sources, locations: 'always' }, context);
      const now = context.clock.now();
      const definition = await loadSystem(config.system);
      const verdict = verdictOf(
        withUnopened(list, unopened),
        judgedCluster(config, definition),
        now,
      );
      return recoverySheetCluster(config, definition, {
        list,
        verdict,
        now,
        access,
        env,
      });
    },

    rememberSheet: ({ cluster }: { cluster: RecoverySheetCluster }, { clock }: RunContext) =>
      rememberSheet(state, [cluster], clock.now()),

    async testRecipient(params: NewRecipientParams, context: RunContext) {
      const { config, hook, typed, secrets } = params;
      const { testNewRecipientBySchedules } = await import('../notifications/scheduleTests');
      return testNewRecipientBySchedules(config, hook, typed, senderOptions(secrets, context));
    },

    async testNotifications({ config, secrets }: NotificationParams, context: RunContext) {
      const { testRecipientsBySchedules } = await import('../notifications/scheduleTests');
      return testRecipientsBySchedules([config], senderOptions(secrets, context));
    },

    async notifyOfManualBackup(params: NotificationParams & ManualBackup, context: RunContext) {
      const { notifyOfManualBackup } = await import('../notifications/manualBackup');
      await notifyOfManualBackup(params, senderOptions(params.secrets, context));
    },
  };
}

function lookupIn(secrets: NotificationParams['secrets']): SecretLookup {
  return ({ reference, binding }) =>
    Promise.resolve(
      secrets.find(
        ({ need }) => need.binding === binding && isDeepStrictEqual(need.reference, reference),
      )?.value,
    );
}

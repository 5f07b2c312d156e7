import type { Cli } from '../../cli';
import { EXIT } from '../../cliErrors';
import { isScheduled, noteSchedules } from '../../init/noteSchedules';
import { offerAgent } from '../../init/offerAgent';
import { offerToStoreSecrets } from '../../init/offerToStoreSecrets';
import { renewLogin } from '../../init/renewLogin';
import { finishOnServer } from '../../init/serverSchedules';
import { askYesOrNo } from '../../terminal/questions';
import { readExistingClusters } from './runInit';
import { restoreWithQuestions } from '../restore/restore';
import type { ClusterConfig } from '../../../core/config/parse';
import { isCancellation, isClusterBackupError, messageOf, rewordError } from '../../../core/errors';
import { protectCluster, whileAdded } from '../../../flows/setup/protectCluster';
import { terminalCaller } from '../../init/terminalCaller';
import { requireSystem } from '../../secrets';
import { programCall } from '../../terminal/programCall';
import { terminalProtection, withCurrentConfiguration } from './terminalProtection';

/** The end of `init --from`: offers each restore, and unless it is a test, what each cluster lacks. */
export async function restoreAndProtect(
  cli: Cli,
  added: readonly Added[],
  { canAsk, isTest }: { canAsk: boolean; isTest: boolean },
): Promise<void> {
  const readRecovered = async () =>
    (await readExistingClusters(cli)).clusters.filter(({ name }) =>
      added.some(({ cluster }) => cluster === name),
    );
  const current = withCurrentConfiguration(cli);
  const waiting = new Set(added);
  const isOnServer = cli.terminal.laptop !== undefined;
  // A server stores its secrets without a question, and a test stores none.
  const readScheduled = async () =>
    canAsk && !isOnServer && !isTest ? (await readRecovered()).filter(isScheduled) : [];
  let isSetUp = false;
  let isRestored = false;
  try {
    for (const one of canAsk ? added : []) {
      const question = `Show the plan to restore "${one.cluster}" now?`;
      if (one.restorable === undefined || !(await askYesOrNo(cli, question, { enterMeans: 'yes' })))
        continue;
      await restoreWithQuestions(cli, backupArgument(one));
      waiting.delete(one);
    }
    if (isTest) return;
    // A backup of a cluster that does not work would become the newest.
    const restored = cli.outcome.exit === EXIT.done ? await readRecovered() : [];
    let protectedCount = 0;
    for (const config of restored) {
      if ([...waiting].some(({ cluster }) => cluster === config.name)) continue;
      if (!(await renewLogin(cli, config))) continue;
      await protect(cli, config);
      protectedCount++;
    }
    isRestored = protectedCount === added.length;
    const scheduled = await readScheduled();
    if (scheduled.length === 0) return;
    if (isRestored) isSetUp = await offerAgent(current, scheduled);
    else await offerToStoreSecrets(cli, scheduled);
  } catch (error) {
    if (!isCancellation(error)) await keepSecretsAfterFailure(cli, await readScheduled());
    // A restore that has begun to write has its own next step.
    const isDeclined = isCancellation(error) && isClusterBackupError(error) && error.hasDefaultNext;
    if (!isDeclined) throw error;
    const next = waiting.size > 0 ? 'this command again' : `"${programCall()} init"`;
    throw rewordError(error, () => ({
      next: `The cluster stays added. To continue, run ${next}.`,
    }));
  } finally {
    const recovered = await readRecovered();
    for (const one of waiting) noteRestore(cli, one);
    if (!isTest && isOnServer) await finishOnServer(current, recovered, isRestored);
    else if (!isTest && !isSetUp)
      await noteSchedules(cli, recovered, waiting.size > 0 ? 'After the restore' : 'To start it');
  }
}

/** The failure that ends the setup is printed afterwards, so no other may take its place. */
async function keepSecretsAfterFailure(cli: Cli, scheduled: readonly ClusterConfig[]) {
  if (scheduled.length === 0) return;
  cli.out.note('The setup ends with an error, which follows.');
  await offerToStoreSecrets(cli, scheduled).catch((error: unknown) =>
    cli.out.warn(`The secrets were not stored. ${messageOf(error)}`),
  );
}

async function protect(cli: Cli, config: ClusterConfig): Promise<void> {
  // The schedules of all clusters start together.
  const protection = { ...terminalProtection(cli), startSchedules: undefined };
  const system = await requireSystem(cli, config);
  await whileAdded(config, () =>
    protectCluster(terminalCaller(cli, config.file), protection, config, system),
  );
}

export interface Added {
  cluster: string;
  restorable: string | undefined;
  isOlder?: boolean;
}

/** A cluster's name stands for its newest restorable backup. */
const backupArgument = ({ cluster, restorable, isOlder }: Added) =>
  (isOlder === true ? restorable : undefined) ?? cluster;

function noteRestore({ out }: Cli, added: Added): void {
  const { cluster, restorable } = added;
  const command = `cluster-backup ${restorable === undefined ? 'list' : 'restore'} ${restorable ?? cluster}`;
  const text = restorable === undefined ? 'choose a backup of' : 'restore';
  const part = { text: command, isCommand: true, needs: 'config' } as const;
  out.text(`${out.adviceText([{ text: `To ${text} "${cluster}", run ` }, part])}.\n`);
}

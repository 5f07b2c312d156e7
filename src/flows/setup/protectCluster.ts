import { isDeepStrictEqual } from 'node:util';
import { advise, terminalCommand } from '../../core/advice';
import type { ClusterConfig } from '../../core/config/parse';
import { coreErrors, isCancellation, rewordError } from '../../core/errors';
import type { SystemDefinition } from '../../core/ports';
import { awaitedRestoreAdvice } from '../../core/verdict/madeElsewhere';
import { resolveCluster } from '../../runtime/cluster/resolvedCluster';
import { verdictSourcesOf } from '../../runtime/cluster/verdictSources';
import type { SetupCaller } from './caller';
import { identityRows } from './change/identityRows';
import type { Revision } from './change/revision';
import { saveRevision } from './change/saveRevision';
import { completeLocation, protectionRows, withSharedSettings } from './protectionRows';
import { reviewProposal } from './summary';
import { readSetupState } from './setupState';
import { type Backup, isStored, type StoredBackup } from '../../core/backups/backup';
import { succeeds } from '../../core/util/catchErrors';
import { contentsSummaryText } from '../../text/terminal';
import type { Dialog } from '../dialog';

/** An older backup does not show that the present settings work. */
const RECENT_MS = 86_400_000;

export interface SetupOutcome {
  isBackedUp: boolean;
  /** False in a script, and after a first backup that has failed. */
  mayStart: boolean;
}

/** How a caller performs the steps after the summary. */
export interface Protection {
  backUp(config: ClusterConfig): Promise<unknown>;
  /** Starts the schedules, or says what is left to do. */
  startSchedules?: ((config: ClusterConfig, outcome: SetupOutcome) => Promise<void>) | undefined;
}

const SAVE_AND_BACK_UP = { label: 'Save and Back Up Now', backsUp: true };
const ONLY_SAVE = { label: 'Save without a Backup', backsUp: false };

/**
 * Shows the settings of a cluster that is in the configuration, and saves their changes. It proposes only what that lacks, so it can be run again.
 *
 * @throws `core.backupBlocked` if the cluster waits for its restore
 */
export async function protectCluster(
  caller: SetupCaller,
  protection: Protection,
  added: ClusterConfig,
  system: SystemDefinition,
): Promise<void> {
  const { name, file } = added;
  if (!caller.dialog.canAsk)
    return backUpAndStart(caller, protection, added, system, { backsUp: false });
  const { awaitsRestore, needsStart, newest } = await readState(caller, added, system);
  if (awaitsRestore) {
    throw coreErrors.backupBlocked({
      message: `"${name}" was added from a location, and is not restored yet.`,
      next: awaitedRestoreAdvice(name),
    });
  }
  const isRecent = Date.now() - (newest?.created ?? 0) < RECENT_MS;
  const schedule = { timeZone: caller.timeZone };
  const { proposal, backsUp } = await reviewProposal<Revision>(
    caller,
    {
      heading: () => ({ title: name }),
      acceptances: () => (isRecent ? [ONLY_SAVE, SAVE_AND_BACK_UP] : [SAVE_AND_BACK_UP, ONLY_SAVE]),
      rows: (shown, config) => [
        ...protectionRows(caller, shown, config),
        ...identityRows(caller, shown, config),
      ],
      complete: (accepted) => completeLocation(caller, accepted),
    },
    await withSharedSettings(caller, { name, file, system, schedule }),
  );
  const config = await saveRevision(caller, proposal);
  const wasRunning = Boolean(added.policy?.schedules?.length) && !needsStart;
  const wasComplete = wasRunning && isRecent && isDeepStrictEqual(config.policy, added.policy);
  const steps = wasComplete ? { ...protection, startSchedules: undefined } : protection;
  const recent = isRecent ? newest : undefined;
  await backUpAndStart(caller, steps, config, system, { backsUp, recent });
}

/** The end of each set-up. @param recent a backup which shows that the present settings work */
export async function backUpAndStart(
  caller: SetupCaller,
  protection: Protection,
  config: ClusterConfig,
  system: SystemDefinition,
  { backsUp, recent }: { backsUp: boolean; recent?: Backup | undefined },
): Promise<void> {
  const { dialog } = caller;
  let backup = recent;
  try {
    if (backsUp) backup = (await makeFirstBackup(caller, protection, config, system)) ?? recent;
  } finally {
    // The cluster is added, even if its first backup fails.
    const isBackedUp = backup !== undefined;
    const mayStart = dialog.canAsk && (isBackedUp || !backsUp);
    await protection.startSchedules?.(config, { isBackedUp, mayStart });
  }
  if (backup !== undefined && isStored(backup)) noteContents(dialog, backup, system);
}

/** Returns undefined if no backup was made: the editor shows a failure itself, and throws nothing. */
async function makeFirstBackup(
  caller: SetupCaller,
  protection: Protection,
  config: ClusterConfig,
  system: SystemDefinition,
): Promise<Backup | undefined> {
  const before = await readState(caller, config, system);
  await protection.backUp(config);
  const { newest } = await readState(caller, config, system);
  if (newest === undefined || newest.id === before.newest?.id) return undefined;
  // If this fails, the schedule only makes one more backup.
  await succeeds(caller.machine.call('countAsScheduled', { config, created: newest.created }));
  return newest;
}

function noteContents(
  dialog: Dialog,
  backup: StoredBackup,
  { countTitles }: SystemDefinition,
): void {
  const { cluster, counts = {} } = backup.files[0].manifest;
  // The other counts are of raw records.
  const objects = Object.entries(counts).filter(([kind]) => !countTitles || kind in countTitles);
  const contents = contentsSummaryText(Object.fromEntries(objects), countTitles);
  if (contents !== undefined) dialog.note(`The backup of "${cluster}" contains ${contents}.`);
}

/** Runs the steps after a cluster was written. A cancellation then says that it stays, and how to continue. */
export async function whileAdded<T>({ name }: ClusterConfig, steps: () => Promise<T>): Promise<T> {
  try {
    return await steps();
  } catch (error) {
    if (!isCancellation(error)) throw error;
    const command = { ...terminalCommand('init', name), needs: 'config' } as const;
    throw rewordError(error, () => ({
      next: advise`"${name}" stays added. To finish its setup, run ${command}.`,
    }));
  }
}

async function readState(
  { machine, secrets }: SetupCaller,
  config: ClusterConfig,
  system: SystemDefinition,
) {
  const resolve = () => resolveCluster({ ...config, encryption: 'none' }, system, secrets.stored);
  return readSetupState(machine, await verdictSourcesOf(config, resolve));
}

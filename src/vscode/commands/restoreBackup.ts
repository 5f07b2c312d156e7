import { hasFile } from '../tree/backupItem';
import type { SourceRef } from '../../app/createClusterDependencies';
import type { ResolvedCluster } from '../../app/config/resolvedCluster';
import { toErrorInfo } from '../../core/errors';
import type { RestoreChoices } from '../../core/model';
import { isHostedPlan } from '../../core/plan';
import type { AnyPlan } from '../../core/plan';
import type { DecryptionSecrets } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { commands } from '../../ids';
import { restoreChecksText, restoreConfirmation, restoredNotice } from '../../sheets/restore';
import { restoresFromBackupFolder } from '../../sheets/backupFolder';
import { spanText } from '../../text/figures';
import { configuredDecryption, withDecryption } from '../secrets/decryption';
import { findBackupByPath } from '../store/findByPath';
import type { ConfirmedPlan, PlanSession } from '../panels/planSession';
import { closeUnusedPlan, showRestorePlan } from '../panels/restorePlanPanel';
import { dialogText } from '../ui/renderSheet';
import { runCommand, showCommandError } from './runCommand';
import { runOperation } from './runOperation';
import type { PickItem } from '../ui/quickPickItems';
import type { Services } from '../services';
import { isSafetyBackupEnabled } from '../settings';
import { backupSourceOf } from '../../app/clusterEntry';
import type { ClusterEntry } from '../store/clusterStore';
import { askSecretValue } from './askQuestion';
import { backupPicks, chooseCluster, chooseHosted } from './choose';
import type { BackupArgument } from './choose';

const SELECT_TARGET = 'Select a cluster to restore into';

interface ChosenSource {
  ref: SourceRef;
  /** The file's path, or the backup's name on the platform. */
  name: string;
  configured: DecryptionSecrets;
}

interface RestoreOptions {
  /** Returns as soon as the plan is shown. */
  dryRun: boolean;
  /** The initial choices, such as one stack. */
  choices?: RestoreChoices;
  /** The plan for another cluster, which this plan replaces. */
  replaces?: PlanSession;
}

/** *Restore…*: chooses a backup, plans, confirms, makes a safety backup, restores and checks. */
export async function restoreBackup(
  services: Services,
  argument: BackupArgument | undefined,
  options: RestoreOptions,
): Promise<void> {
  const entry = await chooseCluster(services, argument, 'Select a cluster to restore', canRestore);
  if (entry === undefined) return;
  const source =
    argument?.hosted === undefined && restoresFromBackupFolder(entry.definition)
      ? await chooseSource(services, entry, argument)
      : await chooseHostedSource(services, { ...argument, entry });
  if (source !== undefined) await restoreFrom(services, entry, source, options);
}

/**
 * Restores from any file.
 *
 * @param into the cluster; by default the backup's own, and the user picks one for a file that belongs to none
 */
export async function restoreFile(
  services: Services,
  path: string,
  decryptionSecrets?: DecryptionSecrets,
  into?: ClusterEntry,
): Promise<void> {
  const folderBackup = findBackupByPath(services.store, path);
  const target = into ?? folderBackup?.entry;
  const entry = await chooseCluster(
    services,
    target && { entry: target },
    SELECT_TARGET,
    targetFilterFor(services, path),
  );
  if (entry === undefined) return;
  const ref: SourceRef =
    folderBackup === undefined
      ? { kind: 'file', path }
      : backupSourceOf(folderBackup.entry, folderBackup.backup.id);
  const configured =
    decryptionSecrets ?? (await configuredDecryption(services, folderBackup?.entry ?? entry));
  await restoreFrom(services, entry, { ref, name: path, configured }, { dryRun: false });
}

/** Offers the clusters of the type that the file's name indicates, or else all that can be restored from a file. */
function targetFilterFor({ store }: Services, path: string): (entry: ClusterEntry) => boolean {
  const takesFiles = ({ definition }: ClusterEntry) => restoresFromBackupFolder(definition);
  const matchesName = (entry: ClusterEntry) => {
    const ending = entry.definition.format?.ending;
    return takesFiles(entry) && ending !== undefined && path.replace(/\.gpg$/, '').endsWith(ending);
  };
  return store.entries.some(matchesName) ? matchesName : takesFiles;
}

function canRestore({ definition }: ClusterEntry): boolean {
  return (
    restoresFromBackupFolder(definition) || definition.capabilities.hosted?.restore !== undefined
  );
}

function runInBackground(services: Services, run: () => Promise<void>): void {
  void runCommand(services, commands.restoreBackup, run);
}

/** Returns a function that plans the restore into a cluster that the user picks, if there is another of this type. */
function otherTargetChooser(services: Services, entry: ClusterEntry, source: ChosenSource) {
  const isOther = ({ key, definition }: ClusterEntry) =>
    key !== entry.key && definition.id === entry.definition.id;
  if (source.ref.kind === 'hosted' || !services.store.entries.some(isOther)) return undefined;
  return ({ choices: { only, except } = {}, ...options }: RestoreOptions) =>
    runInBackground(services, async () => {
      const other = await chooseCluster(services, undefined, SELECT_TARGET, isOther);
      // Answers and accepted blockers apply to one cluster, so only the selection is kept.
      const selection = (only ?? except) && { choices: defined({ only, except }) };
      if (other !== undefined)
        await restoreFrom(services, other, source, { ...options, ...selection });
    });
}

/** Makes the first plan. Returns undefined if the backup is encrypted and the user cancels. */
async function firstPlan(
  services: Services,
  entry: ClusterEntry,
  source: ChosenSource,
  options: RestoreOptions,
) {
  const { name } = entry.config;
  try {
    const cluster = await services.store.resolve(entry, services.secrets.storedOrPrompt);
    return await withDecryption(services, source.name, source.configured, async (decryption) => {
      const target = { source: source.ref, cluster, decryption };
      const params = { ...target, choices: options.choices, safetyBackup: isSafetyBackupEnabled() };
      const title = `Plan the restore of ${name}`;
      return { target, plan: await runOperation(services, title, 'planRestore', params) };
    });
  } catch (error) {
    // If the backup's cluster is lost, there is no page on which to choose another one.
    const chooseOther = otherTargetChooser(services, entry, source);
    if (chooseOther !== undefined) {
      void services.ui
        .info(
          `If "${name}" is not available, you can restore into another cluster.`,
          'Choose Another Cluster…',
        )
        .then((answer) => (answer === undefined ? undefined : chooseOther(options)));
    }
    throw error;
  }
}

async function restoreFrom(
  services: Services,
  entry: ClusterEntry,
  source: ChosenSource,
  options: RestoreOptions,
): Promise<void> {
  const planned = await firstPlan(services, entry, source, options);
  if (planned === undefined) return;
  const { target, plan } = planned;
  const { dryRun, replaces } = options;
  const opened = { ...source, configured: target.decryption };
  const chooseOther = otherTargetChooser(services, entry, opened);
  if (replaces !== undefined) closeUnusedPlan(replaces);
  const page: PlanSession = showRestorePlan(services, plan, {
    dryRun,
    safetyBackup: isSafetyBackupEnabled(),
    replan: (planOptions, signal) =>
      services.client.call('planRestore', { ...target, ...planOptions }, { signal }),
    askSecretValue: (asked, from) => askSecretValue(services, asked, from),
    planOther: (only) =>
      runInBackground(services, () =>
        restoreFrom(services, entry, opened, { dryRun: false, choices: { only } }),
      ),
    chooseOtherTarget:
      chooseOther && (() => chooseOther({ dryRun, choices: page.shown.choices, replaces: page })),
  });
  const restoreWhenConfirmed = async () => {
    for (;;) {
      const confirmed = await page.waitForConfirmation();
      if (confirmed === undefined) return;
      // After a failed, declined or incomplete restore, the user can change the choices and run it again.
      if ((await confirmAndRestore(services, entry, target, confirmed, page)) === 'over') return;
    }
  };
  if (dryRun) runInBackground(services, restoreWhenConfirmed);
  else await restoreWhenConfirmed();
}

/** Asks for confirmation, restores exactly the plan that was shown, and reports the result. */
async function confirmAndRestore(
  services: Services,
  entry: ClusterEntry,
  target: { source: SourceRef; cluster: ResolvedCluster; decryption: DecryptionSecrets },
  { plan, payloads }: ConfirmedPlan,
  page: PlanSession,
): Promise<'over' | 'again'> {
  const checkSecrets = await askCheckSecret(services, plan);
  const { question, accept, losses, facts, warnings } = restoreConfirmation(plan);
  const detail = [...losses, ...warnings, '', dialogText({ facts })].join('\n');
  if (
    checkSecrets === undefined ||
    !(await services.ui.confirm({ message: question, detail, accept }))
  ) {
    page.setOutcome(undefined);
    return 'again';
  }
  page.setOutcome({ kind: 'running' });
  const start = performance.now();
  try {
    const params = { ...target, plan, checkSecrets, payloads };
    const result = await runOperation(services, `Restore ${plan.cluster}`, 'restore', params);
    const took = spanText((performance.now() - start) / 1000);
    const { title, text } = restoredNotice(plan, result, took);
    const message = [title, restoreChecksText(plan, result), text].join(' ').trim();
    page.setOutcome({ kind: 'done', message, changes: result.changes });
    void services.ui.info(message);
    if (result.safetyBackup !== undefined && !isHostedPlan(plan)) {
      void runCommand(services, commands.copyBackups, async () =>
        (await import('./disasterReadiness')).copyNewBackup(services, entry),
      );
    }
    return 'over';
  } catch (error) {
    const info = toErrorInfo(error);
    const message = `${info.message} ${info.next}`;
    const kind = info.category === 'cancelled' ? 'cancelled' : 'failed';
    page.setOutcome({ kind, message, changes: info.changes });
    // The page does not offer to repeat a restore of a whole cluster.
    if (!isHostedPlan(plan) && plan.changes === undefined) throw error;
    if (kind === 'failed') void showCommandError(services, commands.restoreBackup, info);
    // The platform may continue after a cancellation, so warn even if the page was closed.
    else if (isHostedPlan(plan)) void services.ui.warn(message);
    return 'again';
  } finally {
    if (isHostedPlan(plan)) void services.hosted.refresh(entry);
    void services.store.refreshHealth(entry);
  }
}

/** Chooses a backup that the platform stores and restores itself. */
async function chooseHostedSource(
  services: Services,
  argument: BackupArgument,
): Promise<ChosenSource | undefined> {
  const chosen = await chooseHosted(services, argument, 'Select a backup to restore', {
    backup: ({ restore }) => restore === true,
  });
  if (chosen === undefined) return undefined;
  const { id, group, name } = chosen.hosted;
  return { ref: { kind: 'hosted', id, group }, name, configured: {} };
}

async function chooseSource(
  services: Services,
  entry: ClusterEntry,
  argument: BackupArgument | undefined,
): Promise<ChosenSource | undefined> {
  const configured = await configuredDecryption(services, entry);
  const ref = (id: string) => backupSourceOf(entry, id);
  if (argument?.backup !== undefined) {
    const { backup } = services.store.entryOfBackup(argument.backup.id);
    return { ref: ref(backup.id), name: backup.files[0].path, configured };
  }
  const file: PickItem & { backup?: undefined } = {
    icon: 'folder-opened',
    label: 'Choose File…',
    detail: 'Any snapshot file, including one outside the backup folder',
  };
  const items = [...backupPicks(entry, hasFile), file];
  const picked = await services.ui.pick(items, {
    title: `Restore ${entry.config.name}`,
    placeHolder: 'Select a backup to restore (newest first)',
    matchOnDescription: true,
    matchOnDetail: true,
  });
  if (picked === undefined) return undefined;
  if (picked.backup !== undefined) {
    return { ref: ref(picked.backup.id), name: picked.backup.files[0].path, configured };
  }
  const uri = await services.ui.openFile({ title: 'Restore from file', openLabel: 'Choose' });
  return uri && { ref: { kind: 'file', path: uri.fsPath }, name: uri.fsPath, configured };
}

/** Returns undefined if the user cancels. With an empty answer, the check uses the current token. */
async function askCheckSecret(
  services: Services,
  plan: AnyPlan,
): Promise<Record<string, string> | undefined> {
  if (plan.asksForSecret === undefined) return {};
  const { field, reason } = plan.asksForSecret;
  const value = await services.ui.input({
    title: `Restore ${plan.cluster}`,
    prompt: `${reason}. Enter a ${field} from the time of the backup to check the restore with. Leave it empty to keep using the current one.`,
    password: true,
  });
  if (value === undefined) return undefined;
  return value === '' ? {} : { [field]: value };
}

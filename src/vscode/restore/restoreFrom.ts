import * as vscode from 'vscode';
import { withEarlierSecrets } from '../../runtime/secrets/earlierSecrets';
import { backupSourceOf, withServer } from '../../runtime/cluster/clusterEntry';
import type { ResolvedCluster } from '../../runtime/cluster/resolvedCluster';
import type { ShownPlan } from '../../runtime/messages/planMessages';
import type { ItemSelector, RestoreChoices } from '../../core/model/model';
import { rememberKeys } from '../../core/operations/restore/rememberKeys';
import type { Revert } from '../../core/operations/restore/revert';
import { type AnyRestorePlan, isHostedPlan } from '../../core/model/plan';
import type { DecryptionSecrets } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { commands } from '../../ids';
import { staysLine } from '../../sheets/restoreOutcome';
import { hasNothingToDo } from '../../sheets/unfinished';
import { isDismissal } from '../ui/dismissal';
import { askFilePath } from '../ui/machineUi';
import { saveTable } from './saveTable';
import type { ChosenSource } from './chosenSource';
import { offerBackupFolder } from './offerBackupFolder';
import type { PlanSession } from './planSession';
import { closeUnusedPlan, showRestorePlan } from './restorePlanPanel';
import { configuredDecryption, withDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import { isSafetyBackupEnabled } from '../settings';
import type { ClusterEntry } from '../store/clusterStore';
import { askSecretValue } from '../commands/askQuestion';
import { chooseCluster } from '../commands/choose';
import { replanner } from './replanner';
import { runRestore, type ShownRestore } from './runRestore';
import { runCommand } from '../commands/runCommand';
import { keyPrompt, runOperation } from '../commands/runOperation';
import { sourceName } from './sourceName';

export const SELECT_TARGET = 'Select a cluster to restore into';

export interface PlanOptions {
  /** The page says that it is a dry run, and `restoreFrom` returns once it is shown. The user can still restore there. */
  dryRun: boolean;
  /** `restoreFrom` returns once the page is shown, although it is no dry run. */
  returnsWhenShown?: true;
  /** The initial choices, such as one stack. */
  choices?: RestoreChoices;
  /** An earlier page, which is closed when the new plan is ready. */
  replaces?: PlanSession<AnyRestorePlan>;
  /** The page to use, after a reload. */
  key?: string | undefined;
  /** Set if the plan reverts a restore. */
  reverts?: ShownPlan['reverts'];
  /** Set if the plan is one step of a way out of an unfinished restore: finish it, or go back. */
  way?: ShownPlan['way'];
}

/** The first plan of a page, and what its later plans and its restore reuse. */
interface FirstPlan extends Pick<ShownRestore, 'target' | 'askKey'> {
  plan: AnyRestorePlan;
}

/**
 * Plans a restore, shows the plan on a page, and restores when the user confirms it. Every restore of the editor goes through here.
 *
 * @returns true if the restore is over or had nothing to do, so that the next step of a `way` may follow
 */
export async function restoreFrom(
  services: Services,
  entry: ClusterEntry,
  source: ChosenSource,
  options: PlanOptions,
): Promise<boolean> {
  const { dryRun, returnsWhenShown, replaces, way } = options;
  const first = await makeFirstPlan(services, entry, source, options);
  const { plan, target } = first;
  if (way !== undefined && hasNothingToDo(plan)) return true;
  for (const { severity, code, title } of plan.items)
    services.log.info(`Restore plan of ${plan.cluster}: ${severity} ${code}: ${title}`);

  // With the secrets that have opened the backup, no button of the page has to ask for them again.
  const unlocked = { ...source, configured: target.decryption };
  if (replaces !== undefined) closeUnusedPlan(replaces);
  const shown = openPlanPage(services, entry, unlocked, first, options);
  if (way === undefined)
    runInBackground(services, () =>
      replanIfBackupFolderIsCreated(services, shown, unlocked, options),
    );

  if (dryRun || returnsWhenShown) {
    runInBackground(services, () => runRestore(services, shown));
    return false;
  }
  return runRestore(services, shown);
}

/** For work that no command waits for, such as that of a button. `runCommand` shows its failure. */
function runInBackground(services: Services, run: () => Promise<unknown>): void {
  void runCommand(services, commands.restoreBackup, run);
}

/** Asks for the secrets that are missing, of the cluster and then of the backup, and makes the plan. */
async function makeFirstPlan(
  services: Services,
  entry: ClusterEntry,
  source: ChosenSource,
  options: PlanOptions,
): Promise<FirstPlan> {
  let cluster: ResolvedCluster;
  try {
    cluster = await services.store.resolve(entry, 'storedOrPrompt');
  } catch (error) {
    // Also after a dismissal: the user may have lost the cluster's token together with the cluster.
    offerOtherCluster(services, entry, source, options);
    throw error;
  }

  const title = `Plan the restore of ${entry.config.name}`;
  const { usualAnswers } = entry.definition.capabilities;
  const choices = usualAnswers ? { answers: usualAnswers, ...options.choices } : options.choices;
  const planWith = async (decryption: DecryptionSecrets): Promise<FirstPlan> => {
    const target = { source: source.ref, cluster, decryption };
    const params = { ...target, choices, safetyBackup: isSafetyBackupEnabled() };
    const restoresSingleObjects = options.choices?.only !== undefined;
    const askKey = restoresSingleObjects ? rememberKeys(keyPrompt(services, title)) : undefined;
    const plan = await runOperation(services, entry, title, 'planRestore', params, { askKey });
    return { target, plan, askKey };
  };
  try {
    return await withDecryption(services, entry, source.name, source.configured, planWith);
  } catch (error) {
    // Without the backup's passphrase or key, another cluster would not help.
    if (!isDismissal(error)) offerOtherCluster(services, entry, source, options);
    throw error;
  }
}

/** A lost cluster gets no plan, and so no page with the button for another cluster. This notification has that button. */
function offerOtherCluster(
  services: Services,
  entry: ClusterEntry,
  source: ChosenSource,
  options: PlanOptions,
): void {
  if (options.way !== undefined || !hasOtherCluster(services, entry, source)) return;
  const text = `If "${entry.config.name}" is not available, you can restore into another cluster.`;
  void services.ui.info(text, 'Choose Another Cluster…').then((answer) => {
    if (answer === undefined) return;
    runInBackground(services, () => restoreIntoOtherCluster(services, entry, source, options));
  });
}

function hasOtherCluster({ store }: Services, entry: ClusterEntry, source: ChosenSource): boolean {
  // A platform restores its backups only into their own cluster.
  if (source.ref.kind === 'hosted') return false;
  return store.entries.some((other) => canStandIn(other, entry));
}

/** Whether `other` is another cluster of the type of `entry`, on the same machine. */
function canStandIn(other: ClusterEntry, entry: ClusterEntry): boolean {
  return (
    other.key !== entry.key &&
    other.server === entry.server &&
    other.definition.id === entry.definition.id
  );
}

async function restoreIntoOtherCluster(
  services: Services,
  entry: ClusterEntry,
  source: ChosenSource,
  { choices = {}, ...options }: PlanOptions,
): Promise<void> {
  const other = await chooseCluster(services, undefined, SELECT_TARGET, (candidate) =>
    canStandIn(candidate, entry),
  );
  // Answers and accepted blockers apply to one cluster, so only the selection of objects is kept.
  const { only, except } = choices;
  const hasSelection = only !== undefined || except !== undefined;
  const selection = hasSelection ? { choices: defined({ only, except }) } : {};
  await restoreFrom(services, other, source, { ...options, ...selection, key: undefined });
}

/** Opens the page of a plan, and says what each of its buttons does. */
function openPlanPage(
  services: Services,
  entry: ClusterEntry,
  source: ChosenSource,
  { plan, target, askKey }: FirstPlan,
  { dryRun, reverts, way, key }: PlanOptions,
): ShownRestore {
  const { passphrase, privateKeys } = target.decryption;
  const isEncrypted =
    entry.config.encryption !== 'none' || passphrase !== undefined || privateKeys !== undefined;
  const backupId = source.ref.kind === 'backup' ? source.ref.id : undefined;
  const backupName = sourceName(services, entry, plan, backupId, source.name);

  const planRevert = (revert: Revert) =>
    runInBackground(services, () =>
      showRevertPlan(services, entry, page.shown.plan, revert, target.decryption),
    );
  const planOther = (only: ItemSelector[]) =>
    runInBackground(services, () =>
      restoreFrom(services, entry, source, { dryRun: false, choices: { only } }),
    );
  const chooseOtherTarget = () => {
    const options = { dryRun, choices: page.shown.choices, replaces: page };
    runInBackground(services, () => restoreIntoOtherCluster(services, entry, source, options));
  };
  const openObject = (view: 'diff' | 'history', path: string) =>
    runInBackground(services, async () => {
      const { openPlanObject } = await import('./planObjects');
      const sides = {
        entry,
        file: source.name,
        source: source.ref,
        name: backupName,
        decryption: source.configured,
      };
      await openPlanObject(services, sides, view, path);
    });
  const saveTableOfBackup = (path: string) => {
    const content = isHostedPlan(plan) ? {} : plan.content;
    void runCommand(services, commands.saveTable, () =>
      saveTable(services, { entry, source }, content, path),
    );
  };

  const namesObjects = !isHostedPlan(plan) && entry.definition.capabilities.inside !== undefined;
  // A revert and a way out repair this very cluster, so their pages offer no other.
  const repairsCluster = reverts !== undefined || way !== undefined;
  const offersOtherCluster = !repairsCluster && hasOtherCluster(services, entry, source);
  const page: PlanSession<AnyRestorePlan> = showRestorePlan(services, plan, {
    server: entry.server,
    cluster: entry.key,
    key,
    origin: { source: { ref: source.ref, name: source.name }, isEncrypted },
    dryRun,
    reverts,
    way,
    backupName,
    safetyBackup: isSafetyBackupEnabled(),
    replan: replanner(services, { entry, target, askKey }),
    planRevert,
    planOther,
    chooseOtherTarget: offersOtherCluster ? chooseOtherTarget : undefined,
    openObject: namesObjects ? openObject : undefined,
    saveTable: saveTableOfBackup,
    takeWayOut: (chosen) =>
      void vscode.commands.executeCommand(commands.resolveRestore, { entry, way: chosen }),
    askSecretValue: (asked, from) =>
      askSecretValue(services, { title: withServer(asked.title, entry) }, from),
    askPatchFile: () => askFilePath(services.ui, entry, 'Select a kustomization or a patch'),
  });
  return { entry, target, page, askKey, planRevert };
}

/** A plan without a backup folder has no safety backup. If the user creates the folder, a new plan with one replaces it. */
async function replanIfBackupFolderIsCreated(
  services: Services,
  { entry, page }: ShownRestore,
  source: ChosenSource,
  options: PlanOptions,
): Promise<void> {
  const { plan } = page.shown;
  const isCreated = !isHostedPlan(plan) && (await offerBackupFolder(services, entry, plan));
  if (!isCreated) return;
  const { choices } = page.shown;
  await restoreFrom(services, entry, source, {
    ...options,
    choices,
    replaces: page,
    key: undefined,
  });
}

/**
 * Shows the plan that returns to a restore's safety backup.
 *
 * @param knownSecrets have opened the restored backup, and may open the safety backup too
 */
export async function showRevertPlan(
  services: Services,
  restored: ClusterEntry,
  plan: AnyRestorePlan,
  revert: Revert,
  knownSecrets: DecryptionSecrets,
): Promise<void> {
  // A restore can replace the cluster's tokens, so the user may have changed its configuration since.
  const entry = services.store.entries.find(({ key }) => key === restored.key) ?? restored;
  const { safetyBackup: id } = revert;
  const reverts = { stays: staysLine(revert.stays) };
  if (revert.by === 'undo') {
    const { showUndoPlan, undoOfRestore } = await import('./undoChanges');
    await showUndoPlan(services, { entry, ...undoOfRestore(revert) }, knownSecrets);
    return;
  }
  const source: ChosenSource = isHostedPlan(plan)
    ? {
        ref: { kind: 'hosted', id, group: plan.safetyGroup },
        name: 'the safety backup',
        configured: {},
      }
    : {
        ref: backupSourceOf(entry, id),
        name: services.store.entryOfBackup(entry, id).backup.files[0].path,
        configured: withEarlierSecrets(await configuredDecryption(services, entry), knownSecrets),
      };
  await restoreFrom(services, entry, source, {
    dryRun: false,
    reverts,
    ...defined({ choices: revert.choices }),
  });
}

import { basename } from 'node:path';
import * as vscode from 'vscode';
import { isStored } from '../../core/backups/backup';
import { originOf } from '../../core/backups/hostedPolicy';
import { withEarlierSecrets } from '../../runtime/secrets/earlierSecrets';
import { backupSourceOf, type OnMachine, withServer } from '../../runtime/cluster/clusterEntry';
import type { SourceRef } from '../../runtime/cluster/createClusterDependencies';
import type { ShownPlan } from '../../runtime/messages/planMessages';
import type { ContentsItem, HostedBackup, RestoreChoices } from '../../core/model/model';
import { rememberKeys } from '../../core/operations/restore/rememberKeys';
import type { Revert } from '../../core/operations/restore/revert';
import { type AnyRestorePlan, isHostedPlan } from '../../core/model/plan';
import type { DecryptionSecrets } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { commands } from '../../ids';
import { restoresFromBackupFolder } from '../../sheets/backupFolder';
import { hostedLabel } from '../../sheets/hosted';
import { staysLine } from '../../sheets/restoreOutcome';
import { hasNothingToDo } from '../../sheets/unfinished';
import { readsFormat, typesRestoring } from '../../systems/formats';
import { timeText } from '../../text/localTime';
import { filterOf } from '../commands/filters';
import { dismiss, isDismissal } from '../ui/dismissal';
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
import { findBackupByPath } from '../store/findByPath';
import { backupName } from '../tree/backupItem';
import { downloadedBackup } from '../backup/downloadBackup';
import { backupOfRow, pickBackup } from '../commands/chooseAnyBackup';
import { askSecretValue } from '../commands/askQuestion';
import { chooseCluster, chooseItem, type ClusterArgument, type KindsOf } from '../commands/choose';
import { selectorOf } from '../backup/createBackup';
import { replanner } from './replanner';
import { runRestore } from './runRestore';
import { runCommand } from '../commands/runCommand';
import { keyPrompt, runOperation } from '../commands/runOperation';
import { selectorPath } from '../../core/model/restoreChoices';

const SELECT_TARGET = 'Select a cluster to restore into';

/** `decryption`: secrets that the user has already entered. `choices`: those of an advised restore. */
type RestoreArgument = ClusterArgument & {
  decryption?: DecryptionSecrets;
  choices?: RestoreChoices;
};

interface RestoreOptions {
  /** Returns as soon as the plan is shown. */
  dryRun: boolean;
  /** Does so too, although the page does not call the plan a dry run. */
  returnsWhenShown?: true;
  /** The initial choices, such as one stack. */
  choices?: RestoreChoices;
  /** The plan for another cluster, which this plan replaces. */
  replaces?: PlanSession<AnyRestorePlan>;
  reverts?: ShownPlan['reverts'];
  way?: ShownPlan['way'];
}

/** *Restore…*: chooses a backup, plans, confirms, makes a safety backup, restores and checks. */
export async function restoreBackup(
  services: Services,
  argument: RestoreArgument | undefined,
  options: RestoreOptions,
): Promise<void> {
  const entry = await chooseCluster(services, argument, 'Select a cluster to restore', canRestore);
  const source = await chooseSource(services, entry, argument);
  await restoreFrom(services, entry, source, {
    ...defined({ choices: argument?.choices }),
    ...options,
  });
}

/** *Restore This Object…*: a restore whose plan has only one object of the cluster, such as a project. */
export async function restoreSingleObject(
  services: Services,
  argument?: ClusterArgument & { item?: ContentsItem },
): Promise<void> {
  const kindsOf: KindsOf = ({ contents }) => contents?.scopes ?? [];
  const chosen = await chooseItem(services, argument, kindsOf, 'Select an object to restore');
  const choices = { only: [selectorOf(chosen.item)] };
  await restoreBackup(services, { entry: chosen.entry }, { dryRun: false, choices });
}

interface FileOptions {
  /** By default the backup's own cluster, and the user picks one for a file that belongs to none. */
  into?: ClusterEntry;
  choices?: RestoreChoices;
  placeHolder?: string;
}

/** Restores from any file. */
export async function restoreFile(
  services: Services,
  on: OnMachine,
  path: string,
  decryptionSecrets?: DecryptionSecrets,
  options: FileOptions = {},
): Promise<void> {
  const chosen = await chooseFileTarget(services, on, path, decryptionSecrets, options);
  const { choices } = options;
  await restoreFrom(services, chosen.entry, chosen.source, {
    dryRun: false,
    ...defined({ choices }),
  });
}

export async function chooseFileTarget(
  services: Services,
  on: OnMachine,
  path: string,
  decryptionSecrets: DecryptionSecrets | undefined,
  { into, choices, placeHolder = SELECT_TARGET }: FileOptions,
): Promise<{ entry: ClusterEntry; source: ChosenSource }> {
  const folderBackup = findBackupByPath(services.store, on, path);
  const formats = await services.machines.of(on).call('possibleFormats', { path });
  const takers = typesRestoring(formats, choices?.only?.map(selectorPath) ?? []);
  const fits = ({ definition }: ClusterEntry) => takers.length === 0 || takers.includes(definition);
  const target =
    into ?? (folderBackup && fits(folderBackup.entry) ? folderBackup.entry : undefined);
  const takesIt = takers.length > 0 ? fits : targetFilterFor(services.store.entriesOn(on), formats);
  const entry = await chooseCluster(
    services,
    target && { entry: target },
    placeHolder,
    filterOf((one: ClusterEntry) => one.server === on.server && takesIt(one), {
      text: `No cluster of ${on.server ?? 'this machine'} can be restored from this file.`,
    }),
  );
  const ref: SourceRef =
    folderBackup === undefined
      ? { kind: 'file', path }
      : backupSourceOf(folderBackup.entry, folderBackup.backup.id);
  const configured =
    decryptionSecrets ?? (await configuredDecryption(services, folderBackup?.entry ?? entry));
  return { entry, source: { ref, name: path, configured } };
}

/** Offers the clusters that can read the file, or else all that can be restored from a file. */
function targetFilterFor(
  entries: readonly ClusterEntry[],
  formats: readonly string[],
): (entry: ClusterEntry) => boolean {
  const takesFiles = ({ definition }: ClusterEntry) => restoresFromBackupFolder(definition);

  const matches = (entry: ClusterEntry) =>
    takesFiles(entry) && formats.some((id) => readsFormat(entry.definition, id));
  return entries.some(matches) ? matches : takesFiles;
}

function canRestore({ definition }: ClusterEntry): boolean {
  return (
    restoresFromBackupFolder(definition) || definition.capabilities.hosted?.restore !== undefined
  );
}

function runInBackground(services: Services, run: () => Promise<unknown>): void {
  void runCommand(services, commands.restoreBackup, run);
}

/** Returns a function that plans the restore into a cluster that the user picks, if there is another of this type. */
function otherTargetChooser(services: Services, entry: ClusterEntry, source: ChosenSource) {
  const isOther = ({ key, server, definition }: ClusterEntry) =>
    server === entry.server && key !== entry.key && definition.id === entry.definition.id;
  if (source.ref.kind === 'hosted' || !services.store.entries.some(isOther)) return undefined;
  return ({ choices: { only, except } = {}, ...options }: RestoreOptions) =>
    runInBackground(services, async () => {
      const other = await chooseCluster(services, undefined, SELECT_TARGET, isOther);
      // Answers and accepted blockers apply to one cluster, so only the selection is kept.
      const selection = (only ?? except) && { choices: defined({ only, except }) };
      await restoreFrom(services, other, source, { ...options, ...selection });
    });
}

/** Makes the first plan. */
async function firstPlan(
  services: Services,
  entry: ClusterEntry,
  source: ChosenSource,
  options: RestoreOptions,
) {
  const { name } = entry.config;
  const answers = entry.definition.capabilities.usualAnswers;
  let isResolved = false;
  try {
    const cluster = await services.store.resolve(entry, 'storedOrPrompt');
    isResolved = true;
    return await withDecryption(
      services,
      entry,
      source.name,
      source.configured,
      async (decryption) => {
        const target = { source: source.ref, cluster, decryption };
        const params = {
          ...target,
          choices: answers ? { answers, ...options.choices } : options.choices,
          safetyBackup: isSafetyBackupEnabled(),
        };
        const title = `Plan the restore of ${name}`;
        const askKey = options.choices?.only && rememberKeys(keyPrompt(services, title));
        const plan = await runOperation(
          services,
          entry,
          title,
          'planRestore',
          params,
          undefined,
          undefined,
          askKey,
        );
        return { target, plan, askKey };
      },
    );
  } catch (error) {
    if (isResolved && isDismissal(error)) throw error;
    // If the backup's cluster is lost, there is no page on which to choose another one.
    const chooseOther = otherTargetChooser(services, entry, source);
    if (chooseOther !== undefined && options.way === undefined) {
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

/** Shows the plan, and restores when it is confirmed. Returns whether the next step of a way out may follow. */
export async function restoreFrom(
  services: Services,
  entry: ClusterEntry,
  source: ChosenSource,
  options: RestoreOptions,
): Promise<boolean> {
  const planned = await firstPlan(services, entry, source, options);
  const { target, plan, askKey } = planned;
  const { dryRun, replaces, reverts, way } = options;
  if (way !== undefined && hasNothingToDo(plan)) return true;
  const opened = { ...source, configured: target.decryption };
  const chooseOther = (reverts ?? way) ? undefined : otherTargetChooser(services, entry, opened);
  const name = isHostedPlan(plan)
    ? platformName(plan.backup)
    : shortNameOf(services, entry, source);
  const planRevert = (revert: Revert) =>
    runInBackground(services, () =>
      showRevertPlan(services, entry, page.shown.plan, revert, target.decryption),
    );
  for (const { severity, code, title } of plan.items)
    services.log.info(`Restore plan of ${plan.cluster}: ${severity} ${code}: ${title}`);
  if (replaces !== undefined) closeUnusedPlan(replaces);
  const page: PlanSession<AnyRestorePlan> = showRestorePlan(services, plan, {
    server: entry.server,
    cluster: entry.key,
    origin: {
      source: { ref: source.ref, name: source.name },
      isEncrypted: entry.config.encryption !== 'none' || hasSecrets(target.decryption),
    },
    dryRun,
    reverts,
    way,
    backupName: name,
    planRevert,
    takeWayOut: (chosen) =>
      void vscode.commands.executeCommand(commands.resolveRestore, { entry, way: chosen }),
    openObject: objectOpener(services, entry, plan, opened),
    safetyBackup: isSafetyBackupEnabled(),
    replan: replanner(services, { entry, target, askKey }),
    saveTable: (path) =>
      void runCommand(services, commands.saveTable, () =>
        saveTable(
          services,
          { entry, source: opened },
          isHostedPlan(plan) ? {} : plan.content,
          path,
        ),
      ),
    askSecretValue: (asked, from) =>
      askSecretValue(services, { title: withServer(asked.title, entry) }, from),
    askPatchFile: () => askFilePath(services.ui, entry, 'Select a kustomization or a patch'),
    planOther: (only) =>
      runInBackground(services, () =>
        restoreFrom(services, entry, opened, { dryRun: false, choices: { only } }),
      ),
    chooseOtherTarget:
      chooseOther && (() => chooseOther({ dryRun, choices: page.shown.choices, replaces: page })),
  });
  runInBackground(services, async () => {
    if (way !== undefined || !(await offerBackupFolder(services, entry, plan))) return;
    const { choices } = page.shown;
    await restoreFrom(services, entry, opened, {
      ...options,
      ...defined({ choices }),
      replaces: page,
    });
  });
  const shown = { entry, target, page, askKey, planRevert };
  if (!dryRun && !options.returnsWhenShown) return runRestore(services, shown);
  runInBackground(services, () => runRestore(services, shown));
  return false;
}

const hasSecrets = ({ passphrase, privateKeys }: DecryptionSecrets) =>
  (passphrase ?? privateKeys) !== undefined;

/** Safety backups share their name. */
const safetyName = (created: string | number) => `the safety backup of ${timeText(created)}`;

function platformName(backup: HostedBackup): string {
  const { created } = backup;
  return created && originOf(backup) === 'safety' ? safetyName(created) : hostedLabel(backup);
}

function shortNameOf(
  { store }: Services,
  entry: ClusterEntry,
  { ref, name }: ChosenSource,
): string {
  const listed = ref.kind === 'backup' ? store.findBackup(entry, ref.id) : undefined;
  if (listed === undefined) return basename(name);
  const { backup } = listed;
  return backup.safety ? safetyName(backup.created) : backupName(backup);
}

/** Returns a function that opens the diff or the history of an object, if this plan names objects. */
function objectOpener(
  services: Services,
  entry: ClusterEntry,
  plan: AnyRestorePlan,
  source: ChosenSource,
) {
  if (isHostedPlan(plan) || entry.definition.capabilities.inside === undefined) return undefined;
  const sides = {
    entry,
    file: source.name,
    source: source.ref,
    name: shortNameOf(services, entry, source),
    decryption: source.configured,
  };
  return (view: 'diff' | 'history', path: string) =>
    runInBackground(services, async () =>
      (await import('./planObjects')).openPlanObject(services, sides, view, path),
    );
}

/** Shows the plan that returns to a restore's safety backup. */
export async function showRevertPlan(
  services: Services,
  restored: ClusterEntry,
  plan: AnyRestorePlan,
  revert: Revert,
  knownSecrets: DecryptionSecrets,
): Promise<void> {
  // A restore can replace the cluster's tokens, so its configuration may have changed since.
  const entry = services.store.entries.find(({ key }) => key === restored.key) ?? restored;
  const { safetyBackup: id } = revert;
  const reverts = { stays: staysLine(revert.stays) };
  if (revert.by === 'undo') {
    const { showUndoPlan } = await import('./undoChanges');
    const changes = { entry, from: id, to: undefined, choices: { only: revert.paths } };
    await showUndoPlan(services, { ...changes, paths: revert.paths, reverts }, knownSecrets);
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

const CHOOSE_FILE = {
  icon: 'folder-opened',
  label: 'Choose File…',
  detail: 'Any snapshot file, including one outside the backup folder',
};

async function chooseSource(
  services: Services,
  entry: ClusterEntry,
  argument: RestoreArgument | undefined,
): Promise<ChosenSource> {
  const picked =
    backupOfRow(services, argument) ??
    (await pickBackup(services, entry, argument?.group, {
      placeHolder: 'Select a backup to restore',
      action: 'restorable',
      whenNone: 'No backup can be restored now.',
      other: restoresFromBackupFolder(entry.definition) ? CHOOSE_FILE : undefined,
    }));
  const secrets = async () => argument?.decryption ?? configuredDecryption(services, entry);
  if (picked === CHOOSE_FILE) {
    const path = await askFilePath(services.ui, entry, 'Restore from file');
    return { ref: { kind: 'file', path }, name: path, configured: await secrets() };
  }
  // An item without a backup only informs.
  const backup = picked.backup ?? dismiss();
  if (!isStored(backup) && entry.definition.capabilities.hosted?.restore) {
    const { id, group, name } = backup.onPlatform;
    return { ref: { kind: 'hosted', id, group }, name, configured: {} };
  }
  const file = isStored(backup)
    ? backup.files[0]
    : await downloadedBackup(services, entry, backup.onPlatform);
  const ref = backupSourceOf(entry, file.manifest.id);
  return { ref, name: file.path, configured: await secrets() };
}

import * as vscode from 'vscode';
import { labelText } from '../../core/backups/safetyName';
import { isCancellation, toErrorInfo } from '../../core/errors';
import type { PrunePlan } from '../../core/operations/prune/prune';
import { applicableEntries } from '../../core/model/sheet';
import { commands } from '../../ids';
import { withServer } from '../../runtime/cluster/clusterEntry';
import { openReadOnlyText } from '../documents/definitionContent';
import { decryptionToFreeSpace } from '../secrets/decryption';
import { resolvePruneTarget, canPrune } from '../store/pruning';
import { runOperation } from '../commands/runOperation';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { filterOf } from '../commands/filters';
import {
  expiringCopiesSummary,
  expiringCopiesTexts,
  withNamesAsLabels,
  narrowPrunePlan,
  pruneAmountText,
  pruneDocument,
  pruneResultText,
  pruneSummary,
  itemsToDelete,
} from '../../sheets/prune';
import { bytesText, counted } from '../../text/figures';
import { fullTimeText, timeText } from '../../text/localTime';
import { copiesToPrune, pruneCopies } from './pruneCopies';
import { unlessDismissed } from '../ui/dismissal';
import { notify } from '../ui/messages/notify';
import { messageFrom } from '../ui/messages/message';
import {
  deletableStorages,
  noPruningReason,
  type PrunedStorage,
} from '../../core/policy/prunedStorages';

/** Above this many backups, no quick pick is shown; the plan can be read as a document. */
const MAX_PICK_ITEMS = 500;
const SHOW_PLAN = 'Show Plan';

/**
 * *Prune…*: shows the backups that the policy would delete, and deletes them after confirmation.
 */
export async function pruneCluster(services: Services, argument?: ClusterArgument): Promise<void> {
  const entry = await chooseCluster(
    services,
    argument,
    'Select a cluster to prune its backups',
    filterOf<ClusterEntry>(canPrune, {
      text: 'No cluster has a policy that deletes backups.',
      next: { button: 'Edit Policy…', command: commands.editPolicy },
    }),
  );
  if (!canPrune(entry)) {
    void explainNoPrune(services, entry);
    return;
  }
  for (const [at, storage] of deletableStorages(entry.definition, entry.config.policy).entries()) {
    // A user who keeps the backups of one storage is still asked about the next.
    await unlessDismissed(pruneStorage(services, entry, storage, { isMain: at === 0 }));
  }
}

async function pruneStorage(
  services: Services,
  entry: ClusterEntry,
  storage: PrunedStorage,
  { isMain }: { isMain: boolean },
): Promise<void> {
  const { ui } = services;
  const { name } = entry.config;
  const { isHosted: onPlatform, policy } = storage;
  const target = {
    ...(await resolvePruneTarget(services.store, entry, 'storedOrPrompt', storage)),
    policy,
  };
  const rawPlan = await runOperation(
    services,
    entry,
    `Plan the prune of ${name}`,
    'planPrune',
    target,
  );
  const plan = onPlatform ? withNamesAsLabels(rawPlan) : rawPlan;
  const showIfAsked = async (answer: string | undefined, shown = plan) => {
    if (answer !== SHOW_PLAN) return;
    const query = { of: 'prune', cluster: entry.key } as const;
    const uri = await openReadOnlyText(
      `Prune plan of ${name}`,
      query,
      pruneDocument(shown, fullTimeText),
    );
    await vscode.window.showTextDocument(uri, { preview: true });
  };
  const deletable = itemsToDelete(plan);
  if (deletable.length === 0 || plan.stopped) {
    if (!isMain && !plan.stopped) return;
    // This deletes nothing, but records the time, so that a later run can confirm it.
    if (plan.stopped?.code === 'clockJumped')
      await services.machines.of(entry).call('prune', { ...target, plan: rawPlan });
    const actions = plan.items.length === 0 ? [] : [SHOW_PLAN];
    void ui[plan.stopped ? 'warn' : 'info'](
      messageFrom(pruneSummary(plan, timeText)),
      ...actions,
    ).then(showIfAsked);
    return;
  }
  const chosen =
    deletable.length > MAX_PICK_ITEMS ? deletable : await pickBackupsToDelete(services, plan);
  if (chosen.length === 0) return;
  const chosenIds = chosen.map(({ id }) => id);
  const chosenPlan = narrowPrunePlan(plan, new Set(chosenIds));
  const copies = onPlatform ? [] : copiesToPrune(entry, entry.config.policy, chosenIds);
  const accept = `Delete ${counted(chosen.length, 'Backup')}`;
  const answer = await ui.decide({
    message: `Delete ${counted(chosen.length, 'backup')} ${onPlatform ? 'on the platform of' : 'of'} cluster ${withServer(`"${name}"`, entry)}?`,
    detail: applicableEntries([
      `This permanently deletes ${pruneAmountText(chosenPlan)}.`,
      expiringCopiesSummary(copies),
      !!plan.lastGood && `The newest restorable backup (${timeText(plan.lastGood)}) is kept.`,
    ]).join('\n'),
    more:
      expiringCopiesTexts(copies)
        .map((text) => `${text}.`)
        .join('\n') || undefined,
    buttons: [accept, SHOW_PLAN],
  });
  await showIfAsked(answer, chosenPlan);
  if (answer !== accept) return;
  const show = ['Show Overview', commands.showOverview, { entry }] as const;
  try {
    const params = {
      ...target,
      plan: chosenPlan,
      decryption: await decryptionToFreeSpace(services, entry),
    };
    const result = await runOperation(services, entry, `Prune ${name}`, 'prune', params);
    notify(ui.info, messageFrom(pruneResultText(name, result)), show);
    await pruneCopies(services, entry, copies);
  } catch (error) {
    if (!isCancellation(error)) throw error;
    // Some backups may already be deleted.
    const text = toErrorInfo(error).message;
    notify(ui.warn, messageFrom(text), show);
  } finally {
    if (onPlatform) {
      void services.hosted.refresh(entry);
      void services.store.refreshHealth(entry);
    }
  }
}

/** Explains why the policy deletes nothing, and offers the relevant settings. */
async function explainNoPrune({ ui }: Services, entry: ClusterEntry): Promise<void> {
  const { definition, config } = entry;
  const offer = async (text: string, button: string, command: string) => {
    if (await ui.warn(text, button)) await vscode.commands.executeCommand(command, { entry });
  };
  if (config.policy === undefined) {
    const text = `Cluster "${config.name}" has no policy that limits how long its backups are kept.`;
    await offer(text, 'Edit Policy…', commands.editPolicy);
  } else {
    await ui.warn({
      text: `The policy does not delete backups on the platform of cluster "${config.name}".`,
      more: `Reason: ${noPruningReason(definition) ?? ''}.`,
    });
  }
}

function pickBackupsToDelete({ ui }: Services, plan: PrunePlan) {
  const items = itemsToDelete(plan).map(({ id, label, created, bytes, why }) => {
    const [name = id, ...facts] = applicableEntries([
      label && labelText(label),
      !!created && timeText(created),
      bytes > 0 && bytesText(bytes),
    ]);
    return { id, label: name, description: facts.join(' · '), detail: why, picked: true };
  });
  return ui.pickMany(items, {
    title: `Prune ${plan.cluster}: ${pruneAmountText(plan)}`,
    placeHolder: 'Uncheck to keep for now, pin to keep permanently',
    matchOnDescription: true,
    matchOnDetail: true,
  });
}

import * as vscode from 'vscode';
import { coreErrors } from '../../core/errors';
import { commands, views } from '../../ids';
import { SCHEDULES_NOT_RUNNING, mostUrgent, sortWorstFirst } from '../../sheets/clusterState';
import { policyPanels } from '../panels/policyPanel';
import { showRecovery } from '../panels/recoveryPanel';
import { retentionPanels } from '../panels/retentionPanel';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { chooseCluster } from './choose';
import type { ClusterArgument } from './choose';
import { PALETTE_CAPABILITIES } from './paletteCapabilities';
import { notify } from '../ui/messages/notify';

/**
 * Reveals the most urgent problem in the *Clusters* view: a cluster or one of its backups. Without an argument, it
 * selects the cluster with the worst status.
 */
export async function revealProblem(services: Services, argument?: ClusterArgument): Promise<void> {
  const { store, policyStatus, reveal, ui } = services;
  await vscode.commands.executeCommand(`${views.clusters}.focus`);
  const all = store.entries.map((entry) => ({ entry, state: policyStatus.of(entry) }));
  const urgent = mostUrgent(all);
  const [problem] = store.problems;
  if (argument?.entry === undefined && urgent === undefined && problem !== undefined) {
    await vscode.commands.executeCommand(commands.openConfig, { kind: 'problem', problem });
    return;
  }
  const entry = argument?.entry ?? (urgent ?? sortWorstFirst(all)[0])?.entry;
  if (entry === undefined) return;
  const { lines } = policyStatus.of(entry);
  await reveal(entry, lines[0]?.id);
  const line = lines.find(({ code }) => code === SCHEDULES_NOT_RUNNING);
  if (line === undefined) return;
  const message = { text: `${entry.config.name}: ${line.text}`, next: line.next };
  notify(ui.warn, message, ['Run in This Editor', commands.startSchedules]);
}

/** *Edit Policy (Schedule, Retention)…*: opens the form for a cluster's schedules, retention and verification. */
export async function editPolicy(services: Services, argument?: ClusterArgument): Promise<void> {
  const entry = await chooseCluster(services, argument, 'Select a cluster to edit its policy');
  if (entry !== undefined) await policyPanels.show(services, entry);
}

/** *Edit Retention on the Platform…*: opens the form for how long a platform keeps its backups. */
export async function editRetention(services: Services, argument?: ClusterArgument): Promise<void> {
  const question = 'Select a cluster to edit its retention on the platform';
  const entry = await chooseCluster(services, argument, question, hasRetention);
  if (entry === undefined) return;
  if (!hasRetention(entry)) {
    throw coreErrors.unsupported({
      message: `${entry.definition.title} has no retention settings of its own.`,
    });
  }
  await retentionPanels.show(services, entry);
}

function hasRetention({ definition }: ClusterEntry): boolean {
  return definition.capabilities.retention !== undefined;
}

/** *Recover Cluster…*: opens the guided recovery from a lost quorum, if the system has one. */
export async function recoverCluster(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const recoverable = services.store.entries.filter(PALETTE_CAPABILITIES.recover);
  const [only] = recoverable;
  const entry =
    argument?.entry === undefined && recoverable.length === 1 && only !== undefined
      ? only
      : await chooseCluster(
          services,
          argument,
          'Select a cluster to recover',
          PALETTE_CAPABILITIES.recover,
        );
  if (entry === undefined) return;
  if (entry.definition.capabilities.recovery === undefined) {
    throw coreErrors.unsupported({
      message: `${entry.definition.title} has no guided recovery.`,
      next: 'Restore a backup into the cluster instead.',
    });
  }
  await showRecovery(services, entry);
}

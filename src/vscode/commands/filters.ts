import { type CommandId, commands } from '../../ids';
import { copyTargets } from '../store/copyLocations';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { dismiss } from '../ui/dismissal';
import { notify } from '../ui/messages/notify';

/** Why a command has nothing to offer, and the command that changes that. */
export interface Advice {
  text: string;
  next?: { button: string; command: CommandId };
}

/** Selects the clusters or backups that a command applies to. */
export interface Filter<T> {
  (candidate: T): boolean;
  readonly whenNone?: Advice;
}

export function filterOf<T>(applies: (candidate: T) => boolean, whenNone: Advice): Filter<T> {
  return Object.assign((candidate: T) => applies(candidate), { whenNone });
}

/**
 * Ends a command that has nothing to offer. The advice says why, so `runCommand` adds nothing, as after a dismissed question.
 *
 * @param entry is passed to the command of the advice's button
 */
export function endWithAdvice(
  { ui }: Services,
  { text, next }: Advice,
  entry?: ClusterEntry,
): never {
  notify(ui.info, text, next && [next.button, next.command, entry && { entry }]);
  dismiss();
}

export const ADD_CLUSTER = { button: 'Add Cluster…', command: commands.addCluster };
export const BACK_UP = { button: 'Back Up Now', command: commands.createBackup };
export const OPEN_CONFIG = { button: 'Open Configuration', command: commands.openConfig };

export const hasCopies = filterOf((entry: ClusterEntry) => copyTargets(entry).length > 0, {
  text: 'No cluster has a location for copies.',
  next: { button: 'Add Location for Copies…', command: commands.addLocation },
});

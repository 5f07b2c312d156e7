import * as z from 'zod';
import { backupSourceOf } from '../../runtime/cluster/clusterEntry';
import type { SourceRef } from '../../runtime/storage/sourceRef';
import { type Backup, isStored } from '../../core/backups/backup';
import { totalDifferences } from '../../core/contents/compare';
import { type ItemSelector, parseSelector } from '../../core/model/model';
import { stopsOf } from '../../core/model/changeGuards';
import {
  type AnyRestorePlan,
  isHostedPlan,
  type PlannedChange,
  type RestorePlan,
} from '../../core/model/plan';
import { countActions } from '../../core/model/restoreChoices';
import { tools } from '../../ids';
import { findBackup, findCluster, listBackups, nameOf, notListed } from './lookup';
import { PAGING, firstOf, pageOf, shownPath, shownText, shownTime, withoutDigest } from './results';
import { defineTool, inputError, inputText, type ToolContext } from './tool';

const SEVERITIES = ['blocker', 'warning', 'info'];
const ACTIONS = ['cannot', 'conflict', 'update', 'create'];

type Paging = Parameters<typeof pageOf>[1];

export const restorePlanTool = defineTool(
  {
    backup: inputText.optional(),
    cluster: inputText.optional(),
    only: z.array(inputText).max(100).optional(),
    conflict: z.enum(['skip', 'replace']).optional(),
    ...PAGING,
  },
  async (input, context) => {
    const entry = findCluster(input.cluster, context);
    const only = input.only?.length ? input.only.map(selectorOfPath) : undefined;
    const list = await listBackups(entry, 'ifNeeded', context);
    const { backup, shown } = findBackup(
      input.backup ?? 'newest',
      list,
      entry,
      context,
      isOfCluster,
    );
    const isItemised =
      isStored(backup) && entry.definition.capabilities.inside?.restores !== undefined;
    if (only !== undefined && !isItemised) {
      throw inputError('This backup can only be restored as a whole.', 'Leave out "only".');
    }
    const source: SourceRef = isStored(backup)
      ? backupSourceOf(entry, backup.id)
      : { kind: 'hosted', id: backup.id, group: backup.onPlatform.group };
    const plan = await context.call(
      entry,
      'planRestore',
      {
        source,
        cluster: await context.resolve(entry),
        safetyBackup: context.safetyBackup,
        choices: { only, conflict: input.conflict },
      },
      { own: true },
    );
    return {
      cluster: nameOf(entry, context),
      backup: shown,
      ...planResult(plan, input, context),
      notRead: notListed(list, context),
      next: 'Nothing was changed. To see the values and to restore, the user runs "Cluster Backup: Restore a Backup (Rollback)…".',
    };
  },
);

/** Exports, and backups of a platform's other groups, do not restore the cluster. */
function isOfCluster({ isExport, singleObjects }: Backup): boolean {
  return !isExport && !singleObjects;
}

function selectorOfPath(path: string): ItemSelector {
  const selector = withoutDigest(path) === path ? parseSelector(path) : undefined;
  if (selector !== undefined) return selector;
  throw inputError(`only: "${path}" can’t be selected.`, `Use a path from ${tools.search}.`);
}

/** Leaves out the details, reasons, differences and questions of a plan, because they quote values. */
export function planResult(
  plan: AnyRestorePlan,
  paging: Paging,
  context: Pick<ToolContext, 'zone'>,
) {
  const lines = plan.items.toSorted(
    (a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity),
  );
  return {
    possible: plan.possible,
    makesSafetyBackup: plan.safetyBackup,
    findings: firstOf(lines, 30, ({ severity, code, title, destructive }) => ({
      severity,
      code,
      title: shownText(title),
      deletesData: destructive,
    })),
    ...(isHostedPlan(plan)
      ? { restores: 'the whole backup, on the platform' }
      : plan.changes === undefined
        ? wholeRestore(plan, paging, context)
        : itemisedRestore(plan.changes, paging)),
  };
}

const EFFECTS = { removed: 'deleted', changed: 'overwritten', added: 'broughtBack' } as const;

function wholeRestore(plan: RestorePlan, paging: Paging, context: Pick<ToolContext, 'zone'>) {
  const { differences, differingPaths, comparedWith } = plan;
  const restores = 'the whole cluster';
  if (differences === undefined || differingPaths === undefined) {
    return { restores, objects: 'unknown: the cluster could not be compared with the backup' };
  }
  const counts = Object.entries(differences).map(([kind, { added, removed, changed }]) => ({
    kind,
    deleted: removed,
    overwritten: changed,
    broughtBack: added,
  }));
  const objects = (['removed', 'changed', 'added'] as const).flatMap((change) =>
    differingPaths[change].map((path) => ({ effect: EFFECTS[change], path: shownPath(path) })),
  );
  const { added, removed, changed } = totalDifferences(differences);
  const unnamed = added + removed + changed - objects.length;
  return {
    restores,
    comparedWithBackupFrom: comparedWith && shownTime(comparedWith, context),
    counts,
    objects: pageOf(objects, paging, (one) => one),
    ...(unnamed > 0 && { notNamed: `${unnamed} more objects. ${tools.compare} lists all.` }),
  };
}

function itemisedRestore(changes: readonly PlannedChange[], paging: Paging) {
  const relevant = ACTIONS.flatMap((wanted) =>
    changes.filter(({ chosen, action }) => chosen && action === wanted),
  );
  return {
    restores: 'single objects',
    counts: countActions(changes),
    objects: pageOf(relevant, paging, (change) => {
      const { id, action, code, destructive } = change;
      const { stops, stopsContainers } = stopsOf(change);
      return {
        action,
        path: shownPath(id),
        code,
        deletesData: destructive,
        stopsServices: stops,
        stopsContainers,
      };
    }),
  };
}

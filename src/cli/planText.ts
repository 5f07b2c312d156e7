import type { PlanLine } from '../core/plan';
import type { BackupPlan } from '../core/ports';
import { planNotices } from '../sheets/planLines';
import { printable } from '../text/escape';
import { renderSheet } from './renderSheet';

export const planLinesText = (items: readonly PlanLine[]): string =>
  renderSheet({ notices: planNotices(items) }, { width: Infinity, now: new Date() });

/** What a backup would do, and who could take it. */
export function backupPlanText(cluster: string, plan: BackupPlan): string {
  const others = (plan.candidates ?? []).filter(({ name }) => name !== plan.on);
  return [
    `Plan: back up cluster "${cluster}"${plan.on === undefined ? '' : ` on ${plan.on}`}\n`,
    planLinesText(plan.items),
    ...(others.length === 0
      ? []
      : [
          'Other servers or environments to back up (--on NAME):\n',
          ...others.map(
            ({ name, description }) => `  ${printable(name)}: ${printable(description)}\n`,
          ),
        ]),
  ].join('');
}

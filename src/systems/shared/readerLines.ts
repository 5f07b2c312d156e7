/* A workload reads its settings and secrets when it starts. So restoring only one of the two leaves them apart. */
import type { PlanLine } from '../../core/model/plan';
import { applicableLines, warning } from '../../core/model/planLines';
import { groupBy } from '../../core/util/groups';
import { listText, truncatedListText } from '../../text/figures';

/** A running workload that the restore does not start again. */
export interface RunningReader {
  /** The paths of the restored objects that it reads. */
  restored: readonly string[];
  /** The command that restarts it. Readers with the same command share it, each with its argument. */
  restart: { command: string; argument?: string };
  id: string;
}

/** A workload that the restore starts. */
export interface StartedReader {
  id: string;
  /** The paths of the objects that it reads, and that the restore does not bring back. */
  missing: readonly string[];
  differing: readonly string[];
}

const distinctText = (paths: readonly string[]) => truncatedListText([...new Set(paths)]);

export function readerLines(
  running: readonly RunningReader[],
  started: readonly StartedReader[],
): PlanLine[] {
  const outdated = running.filter(({ restored }) => restored.length > 0);
  const lacking = started.filter(({ missing }) => missing.length > 0);
  const mixed = started.filter(({ differing }) => differing.length > 0);
  const idsText = (readers: readonly { id: string }[]) => distinctText(readers.map(({ id }) => id));
  return applicableLines(
    outdated.length > 0 &&
      warning(
        'core.afterRestore',
        `Restart ${idsText(outdated)} after the restore`,
        `Until then, the replaced values of ${distinctText(outdated.flatMap(({ restored }) => restored))} can stay in use. Run ${restartText(outdated)}.`,
      ),
    lacking.length > 0 &&
      warning(
        'core.afterRestore',
        `Missing: ${distinctText(lacking.flatMap(({ missing }) => missing))}`,
        `Restore or create that too, for ${idsText(lacking)}.`,
      ),
    mixed.length > 0 &&
      warning(
        'core.afterRestore',
        `Changed since the backup: ${distinctText(mixed.flatMap(({ differing }) => differing))}`,
        `The present values are used by ${idsText(mixed)}. If they do not fit what is restored, restore them too.`,
      ),
  );
}

function restartText(readers: readonly RunningReader[]): string {
  const commands = [...groupBy(readers, ({ restart }) => restart.command)].map(([command, own]) => {
    const names = own.flatMap(({ restart }) => restart.argument ?? []);
    return `"${[command, ...names].join(' ')}"`;
  });
  return listText(commands);
}

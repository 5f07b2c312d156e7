import { coreErrors } from '../../core/errors';
import type { RestoreChoices } from '../../core/model/model';
import type { ObjectChange } from '../../core/model/changeTypes';
import { selectorOfId, selectorPath } from '../../core/model/restoreChoices';
import { databasePath, databasesOf, findPart, type DumpShape } from '../../core/model/tablePaths';
import type { SnapshotReport } from '../../core/ports';

/** A table or a database that the user has selected. */
export interface SelectedPart extends DumpShape {
  /** Its ID is the path as it was given, so that the other choices can name it in the same way. */
  change: Pick<ObjectChange, 'id' | 'kind' | 'name' | 'chosen' | 'group' | 'groupKind'>;
  dump: string;
  database: string;
  table?: string | undefined;
}

/**
 * Returns what a restore can load into running servers, and the other selected paths.
 *
 * @throws `core.unsupported`
 */
export function selectedParts(report: SnapshotReport, choices: RestoreChoices) {
  const isForOtherServer = choices.answers?.['into'] !== undefined;
  const paths = [...new Set(choices.only?.map(selectorPath))];
  const changeOf = (id: string) => ({
    id,
    ...selectorOfId(id),
    chosen: choices.except?.includes(id) !== true,
  });
  const partsAt = (path: string): SelectedPart[] => {
    const { dump, database, table, single } = findPart(report, path) ?? {};
    if (dump === undefined) return [];
    if (database !== undefined) return [{ change: changeOf(path), dump, database, table, single }];
    if (!isForOtherServer) return [];
    if (single) {
      throw coreErrors.unsupported({
        message: `--into is only for the tables of ${dump}.`,
        next: 'Select tables, or name the environment for the whole database with --answer target=NAME.',
      });
    }
    const { kind: groupKind, name: group } = selectorOfId(dump);
    return databasesOf(report, dump)
      .filter((name) => report.tables?.[dump]?.tables.some((listed) => listed.database === name))
      .map((name) => ({
        change: { ...changeOf(databasePath(dump, name)), groupKind, group },
        dump,
        database: name,
      }));
  };
  const parts = paths.flatMap(partsAt);
  const others = paths.filter((path) => partsAt(path).length === 0);
  assertSeparate(parts.filter(({ change }) => change.chosen));
  return { parts, others };
}

function assertSeparate(parts: readonly SelectedPart[]): void {
  for (const part of parts) {
    const outer = parts
      .filter((other) => other !== part && other.dump === part.dump)
      .find(
        ({ database, table = part.table }) => database === part.database && table === part.table,
      );
    if (outer === undefined) continue;
    throw coreErrors.unsupported({
      message: `${outer.change.id} includes ${part.change.id}.`,
      next: 'Select only one of them.',
    });
  }
}

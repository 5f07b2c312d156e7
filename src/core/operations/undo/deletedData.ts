import { type ErrorInfo, toErrorInfo } from '../../errors';
import type { UndoPlan } from '../../model/plan';
import type {
  PreparedUndo,
  RunContext,
  Standstill,
  UndoOutcome,
  ClusterDependencies,
} from '../../ports';
import { defined } from '../../util/defined';
import { replaceData } from '../replace/replaceData';
import { makeSafetyBackupOrFail } from '../restore/safetyBackup';
import { DATA_BACKUP_LABEL } from './undoResult';

interface Written {
  outcomes: UndoOutcome[];
  dataBackup?: string;
  /** Why programs are still stopped. */
  problem?: ErrorInfo;
}

/** Saves the data that an undo deletes, and then writes. That is a backup of its own, because the other covers all objects. */
export async function withDeletedDataSaved(
  deps: ClusterDependencies,
  { safetyBackup }: UndoPlan,
  { deletedData: scope, data }: PreparedUndo,
  context: RunContext,
  writeAll: () => Promise<UndoOutcome[]>,
): Promise<Written> {
  const { site } = deps.adapter;
  const written: Written = { outcomes: [] };
  const backUp = async (standstill?: Standstill) => {
    const choices = { scope, label: DATA_BACKUP_LABEL, ...defined({ standstill }) };
    return (written.dataBackup = (await makeSafetyBackupOrFail(deps, choices, context)).id);
  };
  const save = safetyBackup && scope ? backUp : undefined;
  const write = async () => (written.outcomes = await writeAll());
  if (site === undefined || data === undefined) {
    await save?.();
    await write();
    return written;
  }
  // A place is deleted as a whole or not at all, so nothing is marked, and there are no ways out.
  const waysOut = { finish: undefined, objects: [], keepBackups: () => Promise.resolve() };
  await replaceData(site, { ...data, ...waysOut, cluster: deps.name, save, write }, context).catch(
    (error: unknown) => {
      if (written.outcomes.length === 0) throw error;
      written.problem = toErrorInfo(error);
    },
  );
  return written;
}

/* Saves what a load overwrites, and reads it again. No temporary server is needed for either. */
import type { Readable } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { coreErrors } from '../../core/errors';
import type { RestoreChoices } from '../../core/model/model';
import { selectorOfId, selectorPath } from '../../core/model/restoreChoices';
import { findPart } from '../../core/model/tablePaths';
import type { BackupSource, RunContext, SnapshotReport } from '../../core/ports';
import { isWithin } from '../../core/util/posixPaths';
import { truncatedListText } from '../../text/figures';
import { databaseErrors } from '../errors';
import { savedFactsOf } from '../safety/format';
import { TablesCursor } from '../safety/reader';
import { tablesBackup, type ExtractToSave } from '../safety/writer';
import type { ExtractStore, StoredExtract } from './extractStore';
import { overwrittenBy, type Extract, type ReadExtract, type Selection } from '../liveEngine';
import type { Batch } from './planLoads';

/** Collects what the batches of one restore overwrite. Each safety backup has all of it so far, so the last one suffices. */
export class Overwritten {
  readonly #reads = new Map<Batch, Promise<ExtractToSave>>();

  /** @param store an empty one */
  constructor(private readonly store: ExtractStore) {}

  /** @param makeBackup calls `backup`, which also reports a failed read */
  async save(
    batch: Batch,
    read: ReadExtract,
    makeBackup: () => Promise<unknown>,
  ): Promise<Extract> {
    const { id, place, database, connection } = batch.target;
    const selection = overwrittenBy(batch) ?? { database: batch.database };
    let tables: ExtractToSave['tables'] = [];
    const storing = this.store.add({ ...selection, dump: id, ignored: '' }, async (put) => {
      tables = await read(put);
    });
    const reading = storing.then((extract) => ({
      server: { id, type: connection.type, place, database },
      database: selection.database,
      selected: selection.tables,
      tables: tables.map(({ name, rows }) => ({ name, rows })),
      pieces: extract.pieces.map((name) => ({ name, bytes: extract.read(name).bytes })),
      read: (name: string) => extract.read(name).chunks,
    }));
    this.#reads.set(batch, reading);
    await reading.catch(() => undefined);
    await makeBackup();
    return storing;
  }

  /** For a batch that has changed nothing. Going back must not rewind its tables. */
  forget(batch: Batch): void {
    this.#reads.delete(batch);
  }

  /** @param answers as in `LiveTargets` */
  async backup(answers: Record<string, string>, { clock }: RunContext): Promise<BackupSource> {
    const extracts = await Promise.all(this.#reads.values());
    return tablesBackup({ created: clock.now().toISOString(), answers, extracts });
  }
}

/**
 * Completes the choices for such a backup. The path of a server or a database selects what was saved of it, so that
 * some tables never replace a whole database.
 *
 * @throws `database.notFound`
 */
export function choicesForSaved(report: SnapshotReport, choices: RestoreChoices): RestoreChoices {
  const { paths, answers } = savedFactsOf(report);
  const savedAt = (typed: string): string[] => {
    const part = findPart(report, typed);
    if (paths.some((path) => isDeepStrictEqual(findPart(report, path), part))) return [typed];
    const inside = paths.filter((path) => isWithin(path, typed));
    if (inside.length > 0) return inside;
    const whole = paths.find((path) => isWithin(typed, path));
    throw databaseErrors.notFound({
      message: whole
        ? `This safety backup has ${whole} only as a whole.`
        : `This safety backup does not have ${typed}.`,
      next: whole
        ? 'Restore that database. To keep the present one, give it another name.'
        : `Select from: ${truncatedListText(paths)}.`,
    });
  };
  const only = choices.only?.map(selectorPath).flatMap(savedAt) ?? paths;
  return { ...choices, only: only.map(selectorOfId), answers: { ...answers, ...choices.answers } };
}

/** As `readExtracts`. @throws `core.planChanged` unless the file is the one of the report */
export async function readSavedExtracts(
  store: ExtractStore,
  { report, open }: { report: SnapshotReport; open: () => Promise<Readable> },
  dump: string,
  selections: readonly Selection[],
): Promise<StoredExtract[]> {
  const stored = () => selections.flatMap((selection) => store.find(dump, selection) ?? []);
  if (stored().length === selections.length) return stored();
  const stream = await open();
  try {
    const cursor = new TablesCursor(stream);
    for (const { server, database, selected, pieces } of (await cursor.head()).extracts) {
      await store.add({ dump: server.id, database, tables: selected, ignored: '' }, async (put) => {
        for (const piece of pieces) await put(piece.name, cursor.nextPiece(piece));
      });
    }
    if ((await cursor.finish()) === savedFactsOf(report).checksum) return stored();
    throw coreErrors.planChanged({ message: 'The backup has changed since it was verified.' });
  } catch (error) {
    await store.deleteAll();
    throw error;
  } finally {
    stream.destroy();
  }
}

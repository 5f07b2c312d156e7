import { randomUUID } from 'node:crypto';
import { text } from 'node:stream/consumers';
import { hasCode, messageOf } from '../../../../core/errors';
import { shellWord } from '../../../../text/escape';
import { databaseErrors, failAsUnknown } from '../../../errors';
import { runHolding } from '../../../hold';
import {
  type LiveEngine,
  type Load,
  type Loaded,
  type LoadRequest,
  overwrittenBy,
} from '../../../liveEngine';
import type { DumpStream } from '../../../serverConnection';
import { ScriptOutput } from '../../../scripts';
import checksumsProgram from './checksums.script.js';
import { archiveOf, ArchiveScan, collectionOf, extract, type Collection } from './extract';
import program from './load.script.js';
import script from './load.sh';
import { countsIn, MongoDatabase, programOf, totalRows } from './mongoDatabase';
import unheldWrites from './unheldWrites.script.js';

const END = Buffer.from('complete');

export const NEEDS_SHELL =
  'Only mongosh can change an existing collection safely, and it is not installed there. Install it, or restore a copy.';

/** Returns the collection that a load writes. It is empty for a database. */
export const targetOf = ({ table = '', copyAs }: Load): string => collectionOf(copyAs ?? table);

/** Says why nothing may be written under a name. */
export function nameProblem(database: string, chosen: Load): string | undefined {
  const reserved = ['local', 'config', ...(chosen.table === undefined ? ['admin'] : [])];
  if (reserved.includes(database))
    return `The database ${database} belongs to the server. Use another name.`;
  if (/[/\\. "$]/.test(database) || Buffer.byteLength(database) > 63)
    return `MongoDB does not allow the name "${database}" for a database. Use another name.`;
  if (/^system\.(?!js$)|^\.|\$/.test(targetOf(chosen)))
    return `MongoDB does not allow the name "${targetOf(chosen)}" for a collection. Use another name.`;
  return undefined;
}

export const load: LiveEngine['load'] = async (to, request) => {
  const target = new MongoDatabase(to, request.database);
  const { save } = request;
  const selection = overwrittenBy(request);
  const saveTarget = save && selection && (() => save((store) => extract(to, selection, store)));
  const counts = countsIn(await runLoad(target, request, { saveTarget }).catch(adviseOnPart));
  const results: Loaded[] = [];
  for (const name of request.loads.map(targetOf)) {
    // Without a shell, only a dump can count.
    const counted =
      counts.length > 0
        ? counts
        : await new ArchiveScan()
            .read(target.archive(name))
            .catch(failAsUnknown(`${name} was loaded, but can't be read`));
    results.push({
      rows: totalRows(counted.filter((count) => name === '' || count.name === name)),
    });
  }
  return results;
};

/** The script dies with the server's container, so only its own word rules out a change. */
function adviseOnPart(cause: unknown): never {
  const said = messageOf(cause);
  if (!hasCode(cause, 'database.failed') || !said.startsWith('MongoDB reports')) throw cause;
  if (said.includes('Nothing was changed.')) throw cause;
  throw databaseErrors.outcomeUnknown({
    message: `${said.replace(/\.$/, '')}. Only a part may be restored.`,
    next: 'Check that the server runs. Then restore again, and replace what is half created. Or restore the safety backup with --go-back.',
    cause,
  });
}

/** Tries on a copy whether the missing documents would break a unique index. */
export async function addsDuplicates(
  target: MongoDatabase,
  request: LoadRequest,
  chosen: Load
): Promise<boolean> {
  const said = await runLoad(target, { ...request, loads: [chosen] }, { isTrial: true });
  return said.first('duplicates') === 'true';
}

async function runLoad(
  target: MongoDatabase,
  { extract: source, loads, lockSeconds, isSafetyBackup }: LoadRequest,
  { isTrial, saveTarget }: { isTrial?: true; saveTarget?: (() => Promise<unknown>) | undefined }
): Promise<ScriptOutput> {
  const streams: DumpStream[] = [];
  const archives: string[] = [];
  const written: (Collection & { flags: string })[] = [];
  for (const chosen of loads) {
    const message = nameProblem(target.name, chosen);
    if (message !== undefined) throw databaseErrors.failed({ message });
    const { piece, collections } = await archiveOf(source, chosen.table);
    const stream = source.read(piece);
    const flags = flagsOf(chosen, collections);
    streams.push(stream);
    archives.push(String(stream.bytes), targetOf(chosen), flags);
    for (const saved of collections)
      written.push({ ...saved, name: targetOf(chosen) || saved.name, flags });
  }
  // Going back must not fail at values that the server itself changes.
  const summed = isTrial || isSafetyBackup ? [] : written.filter(({ checksums }) => checksums);
  const expected = Buffer.from(
    JSON.stringify(summed.map(({ name, checksums }) => [name, checksums]))
  );
  async function* chunks() {
    for (const stream of streams) yield* stream.chunks;
    if (summed.length > 0) yield expected;
    yield END;
  }
  const copiedCollections = written
    .filter((collection) => !canBeRenamed(collection))
    .flatMap(({ name, flags }) => ['-', name, flags]);
  const onlyCreatesTables = loads.every(
    ({ table, mode }) => table !== undefined && mode === 'create'
  );
  const checksumBytes = summed.length > 0 ? expected.length : 0;
  const variables = {
    program_js: programOf(checksumsProgram, unheldWrites, program),
    checksum_bytes: checksumBytes,
    load_id: randomUUID().slice(0, 4),
    archives: archives.map(shellWord).join(' '),
    copied_collections: copiedCollections.map(shellWord).join(' '),
    needs_shell: onlyCreatesTables ? '' : NEEDS_SHELL,
    is_trial: isTrial && 'yes',
    is_saved: saveTarget && 'yes',
    request: JSON.stringify({
      loads: loads.map((chosen) => ({ name: targetOf(chosen), mode: chosen.mode })),
      collections: written.length,
      isSaved: saveTarget !== undefined,
      // 0 would mean no limit.
      lockMs: Math.max(1, Math.round(lockSeconds * 1000)),
    }),
  };
  const bytes = streams.reduce((sum, stream) => sum + stream.bytes, checksumBytes + END.length);
  const input = { chunks: chunks(), bytes };
  if (!saveTarget) return target.ask(script, variables, input);
  const output = runHolding(
    (words) => target.run(script, variables, { ...input, words }),
    saveTarget
  );
  return new ScriptOutput(await text(output));
}

const canBeRenamed = ({ name, options }: Collection) =>
  !('timeseries' in options || 'viewOn' in options || name === 'system.js');

function flagsOf({ copyAs }: Load, collections: readonly Collection[]): string {
  const flags = [];
  // A validator can be newer than the documents. The flag needs a privilege, so it is not always given.
  if (collections.some(({ options }) => 'validator' in options))
    flags.push('--bypassDocumentValidation');
  // A TTL index would empty the copy.
  if (copyAs !== undefined) flags.push('--noIndexRestore');
  return flags.join(' ');
}

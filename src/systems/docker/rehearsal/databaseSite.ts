import { PassThrough } from 'node:stream';
import { rawToText } from '../../../core/util/fileName';
import type { DatabaseSource, RunContext } from '../../../core/ports';
import { asError } from '../../../core/util/catchErrors';
import { EntryPicker } from '../../../archives/tar/entryPicker';
import { databasesField, serverSettingsOf } from '../../../databases/field';
import { isLogOf } from '../../../databases/record';
import type {
  DatabaseSite,
  LeftOutTest,
  SavedDatabase,
  ScratchContainer,
} from '../../../databases/rehearse/site';
import { temporaryDatabases } from '../../../databases/temporaryDatabases';
import { valueAt } from '../../shared/jsonValues';
import { type ContentSummary, type DatabaseDump, serversOf } from '../archive/layout';
import { findLiveTargets } from '../backup/surveyDatabases';
import type { RestoreSource, SourceContent } from '../changes/model';
import { assertContentUnchanged, buildRestoreSource, loadsOf } from '../changes/source';
import { DockerConnections } from '../cluster/connections';
import type { NodeEngine } from '../cluster/engines';
import { resumeRuns } from '../cluster/resume';
import { swarmConnectionSchema } from '../config/schema';
import {
  ensureDatabaseImage,
  findDatabaseImage,
  withDatabaseContainer,
} from '../data/databases/databaseContainer';
import { databaseKeysOf } from '../data/databases/findDatabases';
import { openSavedBackup, type SavedBackup } from '../data/incremental/restore/walkBackup';
import { runInTerminal } from '../engine/terminal';
import { untilWritable } from '../engine/untilWritable';
import { TARGET } from '../helperContainers/helperMounts';
import type { ImageHost } from '../helperContainers/runningHelper';
import { loadImage } from '../images/loadImage';
import { isStoredAs } from '../restore/databases/databaseRun';
import { namesInHelper, TarRequest, type SendTar } from '../restore/contents/tarRequest';
import { FLUSH_TIMEOUT_SECONDS } from '../restore/contents/placeWriter';
import { rehearsalVariablesOf } from './configuredEngine';
import { normalizeEntryPath } from '../../../archives/tar/entryStates';
import type { TarEntry } from '../../../archives/tar/tarHeaders';
import { defined } from '../../../core/util/defined';
import { unpackOnNode } from './unpackOnNode';

type Saved = SavedDatabase & {
  /** The size of the place with its data folder. */
  placeBytes: number | undefined;
  readFiles(place: string): AsyncIterable<Buffer>;
};

/** Starts databases on the engine in `policy.rehearse.host`, or else on the cluster's own engines. */
export const dockerDatabases = temporaryDatabases(openSite, findLiveTargets);

async function openSite(from: DatabaseSource, context: RunContext): Promise<DatabaseSite<Saved>> {
  const { report, open, data, cluster } = from;
  const { signal, log } = context;
  const reading = { ...context, progress: () => undefined };
  const backup = await openSavedBackup({ open, content: report, data }, reading);
  const source = buildRestoreSource(backup.head, report);
  const engines = enginesOf(from);
  const helpers = engines.helpersFor('plan', log);
  return {
    databases: serversOf(source.manifest).map((dump) =>
      savedDatabase(dump, source, backup, cluster.connection),
    ),
    async withContainer(saved, _bytes, work) {
      // No backup cleans up on that engine.
      if (cluster.host !== undefined) await resumeRuns(engines, context);
      const { all, main } = await engines.reach(signal, log, { anyMain: true });
      const own = all.find(({ node }) => node === saved.server.place.split('/')[1]) ?? main;
      const { on, image } = await provideImage(saved, [own, ...all], backup, context);
      const { engine } = on;
      const host = { engine, image, helpers: await helpers.on(engine) };
      return withScratchContainer(host, signal, (container) =>
        work({
          ...container,
          async restoreFiles(place, until, isLeftOut) {
            const folder = source.contents.get(place)?.folder ?? '';
            // A helper gets the repository's password, so none runs on a host for rehearsals.
            if (isLeftOut && cluster.host === undefined && backup.inRepositories.has(folder)) {
              const files = { backup, folder, isLeftOut };
              const target = { engines, helpers, on, container: container.id };
              if (await unpackOnNode(files, target, { ...context, signal: until })) return;
            }
            await sendFiles(saved, { place, isLeftOut }, context, (body, failed) =>
              host.helpers.write(container.id, body, {
                timeout: FLUSH_TIMEOUT_SECONDS,
                signal: AbortSignal.any([until, failed]),
              }),
            );
          },
        }),
      );
    },
    close: () => engines.close(),
  };
}

export function withScratchContainer<T>(
  host: ImageHost,
  signal: AbortSignal,
  work: (container: Omit<ScratchContainer, 'restoreFiles'> & { id: string }) => Promise<T>,
): Promise<T> {
  const mounts = [{ temporary: 'volume', target: TARGET } as const];
  return withDatabaseContainer(host, { mounts }, signal, (container) =>
    work({
      ...container,
      volume: TARGET,
      terminal: (request) => runInTerminal(host.engine, container.id, request),
    }),
  );
}

export function enginesOf({
  cluster: { host, ...cluster },
  env,
  state,
}: DatabaseSource): DockerConnections {
  if (host === undefined) return new DockerConnections({ ...cluster, secrets: {} }, env, state);
  const connection = swarmConnectionSchema.parse({ host });
  const name = `${cluster.name}.rehearsal`;
  const other = { name, system: cluster.system, connection, secrets: {} };
  return new DockerConnections(other, rehearsalVariablesOf(env), state);
}

function savedDatabase(
  { id, service, database }: DatabaseDump,
  source: RestoreSource,
  backup: SavedBackup,
  connection: unknown,
): Saved {
  const owner = source.definitions.find(
    ({ kind, name }) => name === service && (kind === 'service' || kind === 'container'),
  );
  const field = databasesField.parse(valueAt(connection, 'databases'));
  const dump = source.dumps.get(id);
  const place = source.contents.get(database.place);
  const loads = loadsOf(source.manifest, backup.report.facts);
  const isLoaded = loads.some((load) => load.id === id);
  return {
    id,
    name: service,
    server: database,
    settings: serverSettingsOf(field, owner ? databaseKeysOf(owner) : [service]),
    dumpBytes: dump?.bytes ?? 0,
    fileBytes: isLoaded || place?.refused ? undefined : place?.bytes,
    logs: loads
      .filter((load) => isLogOf(load.id, id))
      .map((log) => ({
        database: log.database,
        bytes: source.dumps.get(log.id)?.bytes ?? 0,
        read: () => readContent(backup, log.id, source.dumps.get(log.id)),
      })),
    placeBytes: place?.bytes,
    readDump: () => readContent(backup, id, dump),
    readFiles: (placeId) => readContent(backup, placeId, source.contents.get(placeId)),
  };
}

/** It ends only if the content is the verified one. */
async function* readContent(backup: SavedBackup, id: string, content: SourceContent | undefined) {
  const bytes = new PassThrough({ highWaterMark: 1 << 20 }).on('error', () => undefined);
  const write = async (chunk: Buffer) => {
    if (bytes.destroyed) throw new Error(`${id} is no longer read.`);
    if (!bytes.write(Buffer.from(chunk))) await untilWritable(bytes);
  };
  let isDone = false;
  const end = (summary: ContentSummary) => {
    assertContentUnchanged(id, summary, content);
    isDone = true;
  };
  backup
    .walk({
      content: (folder) => (folder === content?.folder ? { write, end } : undefined),
      isDone: () => isDone,
    })
    .then(
      () => bytes.end(),
      (error: unknown) => bytes.destroy(asError(error)),
    );
  yield* bytes as AsyncIterable<Buffer>;
}

async function sendFiles(
  saved: Saved,
  { place, isLeftOut }: { place: string; isLeftOut: LeftOutTest | undefined },
  { progress }: RunContext,
  send: SendTar,
): Promise<void> {
  const subject = `The content of ${place}`;
  const pick = (entry: TarEntry) =>
    isLeftOut?.(rawToText(normalizeEntryPath(entry.rawPath)), entry.size) !== true &&
    namesInHelper(subject, entry);
  const picker = new EntryPicker(pick, subject);
  const phase = `Reading the files of ${saved.name}`;
  const total = place === saved.server.place ? saved.placeBytes : undefined;
  let done = 0;
  const request = new TarRequest(send);
  try {
    for await (const chunk of saved.readFiles(place)) {
      await request.write(picker.push(chunk));
      done += chunk.length;
      progress({ phase, done, ...defined({ total }), unit: 'bytes' });
    }
    await request.write(picker.end());
  } catch (error) {
    throw await request.abort(asError(error));
  }
  await request.end();
}

/** Finds an engine that has the image. Otherwise the first one gets it from the backup or a registry. */
async function provideImage(
  { server }: Saved,
  candidates: readonly [NodeEngine, ...NodeEngine[]],
  backup: SavedBackup,
  context: RunContext,
) {
  for (const on of new Set(candidates)) {
    const image = await findDatabaseImage(on.engine, server.image, context.signal);
    if (image !== undefined) return { on, image };
  }
  const [on] = candidates;
  const stored = backup.head.manifest.images?.find((one) => isStoredAs(server.image, one));
  if (stored !== undefined) {
    await backup.walk({
      content: (folder) =>
        folder === stored.folder ? loadImage(stored.name, [on], context) : undefined,
    });
  }
  return { on, image: await ensureDatabaseImage(on.engine, server.image, context) };
}

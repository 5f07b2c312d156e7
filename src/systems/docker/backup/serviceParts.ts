import * as z from 'zod';
import { dumpContentsSchema, storedDatabaseSchema } from '../../../databases/record';
import type { DatabaseStream, ServerBackup } from '../../../databases/backup/serverBackup';
import type { Note } from '../archive/notes';
import { defined } from '../../../core/util/defined';
import type { RunContext, StoppedDump } from '../../../core/ports';
import type { ReachedEngines } from '../cluster/engines';
import type { DockerEngine } from '../engine/engine';
import type { SwarmArchiveWriter, ContentWriter } from '../archive/archiveWriter';
import {
  type Definition,
  dumpFolder,
  dumpId,
  imageFolder,
  imageId,
  type LeftOut,
  type SwarmManifest,
} from '../archive/layout';
import {
  dumpCommands,
  misnamedDumps,
  withProjectNames,
  type DumpCommand,
} from '../data/dumps/dumpCommands';
import { ExportCheck } from '../images/exportCheck';
import {
  findLocalImages,
  imageLacks,
  localImageNotes,
  type ImageLack,
  type LocalImage,
  type LocalImages,
} from '../images/localImages';
import { containerTasks, listRunningTasks, type RunningTask } from '../inventory/runningTasks';
import type { BackupPart } from '../inventory/scope';
import { readMountedSecrets } from '../inventory/readMountedSecrets';
import { isMountedFile } from '../objects/mountedFiles';
import type { DockerConnections } from '../cluster/connections';
import { messageOf } from '../../../core/errors';
import { JoinedTar } from '../../../archives/tar/joinedTar';
import {
  findDatabases,
  type DockerServer,
  type SaveFolder,
  type Unasked,
} from '../data/databases/findDatabases';
import { awaitAll } from '../../../core/util/concurrent';

/** What a backup reads from running services, in addition to their definitions and volumes. */
export interface ServiceParts {
  /** Values of secrets, by the secret's ID. */
  secrets: ReadonlyMap<string, Buffer>;
  /** The user's own. */
  dumps: readonly DumpCommand[];
  servers: readonly DockerServer[];
  /** Those of a safety backup. */
  stoppedDumps: readonly StoppedDump[];
  /** Whether the part `dumps` was requested. */
  wantsDumps: boolean;
  images: readonly LocalImage[];
  /** The images that are neither in the backup nor known to be in a registry. */
  lackingImages: readonly ImageLack[];
  builds: LocalImages['builds'];
  manifest: Pick<SwarmManifest, 'secrets' | 'dumps' | 'logs' | 'servers' | 'images'>;
  left: SwarmManifest['left'];
  /** Requested dumps that are configured incorrectly. */
  misnamed: LeftOut;
  notes: Note[];
  tasks: readonly RunningTask[];
  unasked: readonly Unasked[];
  saveFolders: readonly SaveFolder[];
  /** When containers had no file mapped into memory, in seconds, by their IDs. */
  unmappedAt: ReadonlyMap<string, number>;
}

interface Scope {
  parts: readonly BackupPart[];
  /** The definitions that are backed up. */
  definitions: readonly Definition[];
  /** All definitions of the cluster. */
  all: readonly Definition[];
  reached: ReachedEngines;
  /** By node name. */
  engines: ReadonlyMap<string, DockerEngine>;
  connections: DockerConnections;
  /** The values of projects' secrets, by their IDs. */
  fileValues: ReadonlyMap<string, Buffer>;
  /** The volumes and folders in which databases are looked for, and whether their files are read in a pause. */
  places: { contents: readonly Definition[]; isPaused: boolean };
  stoppedDumps: readonly StoppedDump[];
}

/** Finds the secrets, dumps and images to back up. Secret values are small and are read now. The rest is read later. */
export async function planServiceParts(
  {
    parts,
    definitions,
    all,
    reached,
    engines,
    connections,
    fileValues,
    places,
    stoppedDumps,
  }: Scope,
  context: RunContext,
): Promise<ServiceParts> {
  const secrets = definitions.filter((one) => one.kind === 'secret' && !isMountedFile(one));
  const labelled = parts.includes('dumps') ? definitions : [];
  const dumps = dumpCommands(labelled, withProjectNames(all, connections.connection.dumps));
  const wantsSecrets = parts.includes('secrets') && secrets.length > 0;
  const tasks = containerTasks(definitions, engines);
  const field = places.contents.length > 0 && connections.connection.databases;
  if (wantsSecrets || dumps.length > 0 || field) {
    tasks.push(...(await listRunningTasks(reached, context.signal)));
  }
  const search = {
    ...places,
    field,
    mayPause: connections.connection.pause,
    owners: labelled,
    labelled: dumps,
    tasks,
    engines,
    unmappedAt: new Map<string, number>(),
  };
  const nodes = reached.all.map(
    (on) => [[...engines].find(([, one]) => one === on.engine)?.[0] ?? on.node, on] as const,
  );
  const [{ servers, unasked, saveFolders }, { values, missing }, found] = await awaitAll([
    findDatabases(search, context),
    readMountedSecrets(wantsSecrets ? secrets : [], tasks, context),
    findLocalImages(
      parts.includes('definitions') ? definitions : [],
      new Map(nodes),
      connections.state,
      context,
    ),
  ]);
  for (const [id, value] of fileValues) values.set(id, value);
  const images = parts.includes('images') ? found.local : [];
  return {
    secrets: values,
    dumps,
    wantsDumps: parts.includes('dumps'),
    images,
    lackingImages: imageLacks(found, parts.includes('images')),
    builds: found.builds,
    tasks,
    servers,
    stoppedDumps,
    unasked,
    saveFolders,
    unmappedAt: search.unmappedAt,
    misnamed: misnamedDumps(labelled),
    manifest: {
      ...(values.size > 0 && { secrets: [...values.keys()] }),
      ...dumpEntries(dumps, servers, stoppedDumps),
      ...(images.length > 0 && {
        images: images.map(imageEntry),
      }),
    },
    left: [...missing].map(([id, message]) => ({
      kind: 'secret',
      name: id.slice(id.indexOf('/') + 1),
      reason: 'notReached',
      message,
    })),
    notes: [
      ...(wantsSecrets ? [] : secretNote(secrets.length, connections.connection.secretValues)),
      ...[...missing].map(([id, reason]): Note => ({
        kind: 'leftOut',
        object: id,
        text: `Left out: the value of ${id}. ${reason}`,
      })),
      ...[
        ...unasked,
        ...servers.map(({ service, backup: { found } }) => ({
          service,
          problem: found.wantsDump && found.dumpProblem,
        })),
      ].flatMap(({ service, problem }) =>
        problem ? `The database in ${service} was not dumped. ${problem}` : [],
      ),
      ...localImageNotes(found, images.length > 0),
    ],
  };
}

/** Writes the images. @returns why each failed one could not be read, by ID */
export async function writeImages(
  { images }: ServiceParts,
  engines: ReadonlyMap<string, DockerEngine>,
  archive: SwarmArchiveWriter,
  context: RunContext,
): Promise<Map<string, string>> {
  const failed = new Map<string, string>();
  for (const image of images) {
    const content = archive.content(imageFolder(image.name));
    const problem = await writeImage(image, engines, content, context);
    if (problem !== undefined) failed.set(imageId(image.name), problem);
  }
  return failed;
}

const stoppedDumpSchema = z.object({
  service: z.string(),
  name: z.string(),
  node: z.string(),
  database: storedDatabaseSchema,
  contents: dumpContentsSchema,
});

export function recordOfStopped(dump: StoppedDump) {
  return stoppedDumpSchema.parse(dump.record());
}

function dumpEntries(
  own: readonly DumpCommand[],
  servers: readonly DockerServer[],
  stopped: readonly StoppedDump[],
) {
  const named = (service: string, name: string) => ({
    id: dumpId(service, name),
    service,
    name,
    folder: dumpFolder(service, name),
  });
  const entriesOf = (
    records: (backup: ServerBackup) => readonly Pick<DatabaseStream, 'ending' | 'database'>[],
  ) =>
    servers.flatMap(({ service, name, backup }) =>
      records(backup).map(({ ending, database }) => ({
        ...named(service, name + ending),
        database,
      })),
    );
  const dumps = [
    ...own.map(({ service, name, load }) => ({ ...named(service, name), ...defined({ load }) })),
    ...entriesOf(({ dump }) => (dump ? [dump] : [])),
    ...stopped
      .map(recordOfStopped)
      .map(({ service, name, database }) => ({ ...named(service, name), database })),
  ];
  const logs = entriesOf((backup) => backup.supplements);
  const undumped = entriesOf(({ dump, canStartAlone, database }) =>
    !dump && canStartAlone ? [{ ending: '', database }] : [],
  );
  return {
    ...(dumps.length > 0 && { dumps }),
    ...(logs.length > 0 && { logs }),
    ...(undumped.length > 0 && { servers: undumped }),
  };
}

function secretNote(count: number, isAllowed: boolean): string[] {
  if (count === 0) return [];
  const subject = count === 1 ? 'The value of 1 secret is' : `The values of ${count} secrets are`;
  const next = isAllowed
    ? 'Encrypted backups include them.'
    : 'To include them in encrypted backups, remove "secretValues": false.';
  return [`${subject} not in the backup. A restore asks for them. ${next}`];
}

function imageEntry({ name, id, nodes }: LocalImage) {
  return { name, ...defined({ id }), folder: imageFolder(name), nodes };
}

/** Streams an image in the format of `docker save`. It fails if the engine's tar is cut, or lacks layers. */
export async function* imageTar(
  { name, idOnEngine = name, nodes: [node = ''] }: LocalImage,
  engines: ReadonlyMap<string, DockerEngine>,
  { signal, progress }: RunContext,
  tar = new JoinedTar(`The tar of image ${name}`),
): AsyncGenerator<Buffer> {
  const engine = engines.get(node);
  if (engine === undefined) throw new Error(`No engine has the image ${name} any more.`);
  progress({ phase: `Reading image ${name}` });
  const request = { query: { names: idOnEngine }, purpose: `read image ${name}`, signal };
  const { body } = await engine.stream('/images/get', request);
  const check = new ExportCheck(name);
  for await (const chunk of body as AsyncIterable<Buffer>) {
    check.push(chunk);
    yield* tar.push(chunk);
  }
  yield* tar.end();
}

/** Streams an image into the archive. @returns why the image is incomplete, or undefined if it is complete */
async function writeImage(
  image: LocalImage,
  engines: ReadonlyMap<string, DockerEngine>,
  content: ContentWriter,
  context: RunContext,
): Promise<string | undefined> {
  const { signal, log } = context;
  const { name } = image;
  const tar = new JoinedTar(`The tar of image ${name}`);
  try {
    for await (const part of imageTar(image, engines, context, tar)) await content.write(part);
    const { bytes } = await content.end();
    log.info(`Read image ${name}: ${bytes} bytes.`);
    return undefined;
  } catch (error) {
    if (signal.aborted) throw error;
    const reason = messageOf(error);
    for (const zeros of tar.abortAttempt()) await content.write(zeros);
    await content.write(await tar.giveUp());
    await content.end(reason);
    return reason;
  }
}

import { defined } from '../../core/defined';
import type { RunContext } from '../../core/ports';
import { counted, listText } from '../../text/figures';
import type { ReachedEngines } from '../shared/docker/cluster/engines';
import { RunHelpers } from '../shared/docker/cluster/helperContainers';
import type { DockerEngine } from '../shared/docker/engine/engine';
import type { SwarmArchiveWriter } from './archive/archiveWriter';
import { dumpFolder, imageFolder, type Definition, type SwarmManifest } from './archive/layout';
import { dumpCommands, misnamedDumps, type DumpCommand } from './dumps/commands';
import { withoutImageLabels } from './dumps/imageLabels';
import { writeDump } from './dumps/writeDump';
import { findLocalImages, type LocalImage } from './images/localImages';
import { writeImage } from './images/writeImage';
import { containerTasks, runningTasks, type RunningTask } from './runningTasks';
import type { LeftOut } from './archive/layout';
import type { Part } from './scope';
import { readSecretValues, type SecretValues } from './secrets/readMounted';
import { isMountedFile } from './containers/mountedFiles';
import type { SwarmConnections } from './connections';
import { readSecretFiles } from './secrets/readFiles';

/** What a backup takes from running services, besides their definitions and volumes. */
export interface ServiceParts {
  /** Values of secrets, by the secret's ID. */
  secrets: ReadonlyMap<string, Buffer>;
  dumps: readonly DumpCommand[];
  images: readonly LocalImage[];
  manifest: Pick<SwarmManifest, 'secrets' | 'dumps' | 'images'>;
  left: SwarmManifest['left'];
  /** Dumps that were asked for in a way that can't be followed. */
  misnamed: LeftOut;
  notes: string[];
  tasks: readonly RunningTask[];
}

interface Scope {
  parts: readonly Part[];
  /** Those that are backed up. */
  definitions: readonly Definition[];
  reached: ReachedEngines;
  /** By the name of their node. */
  engines: ReadonlyMap<string, DockerEngine>;
  connections: SwarmConnections;
}

/** Finds out what there is of it. Values of secrets are read now, as they are small; all else when its turn comes. */
export async function planServiceParts(
  { parts, definitions, reached, engines, connections }: Scope,
  context: RunContext,
): Promise<ServiceParts> {
  const secrets = definitions.filter(({ kind }) => kind === 'secret');
  const labelled = parts.includes('dumps')
    ? await withoutImageLabels(definitions, engines, context.signal)
    : [];
  const dumps = dumpCommands(labelled, connections.connection.dumps);
  const wantsSecrets = parts.includes('secrets') && secrets.length > 0;
  const tasks = containerTasks(definitions, engines);
  if (wantsSecrets || dumps.length > 0) {
    tasks.push(...(await runningTasks(reached, context.signal)));
  }
  const { values, missing } = wantsSecrets
    ? await readSecrets(secrets, tasks, engines, connections, context)
    : { values: new Map<string, Buffer>(), missing: new Map<string, string>() };
  const { local, unseen } = parts.includes('definitions')
    ? await findLocalImages(definitions, engines, context)
    : { local: [], unseen: [] };
  const images = parts.includes('images') ? local : [];
  return {
    secrets: values,
    dumps,
    images,
    tasks,
    misnamed: misnamedDumps(labelled),
    manifest: {
      ...(values.size === 0 ? {} : { secrets: [...values.keys()] }),
      ...(dumps.length === 0 ? {} : { dumps: dumps.map(dumpEntry) }),
      ...(images.length === 0
        ? {}
        : { images: images.map((image) => ({ ...image, folder: imageFolder(image.name) })) }),
    },
    left: [...missing].map(([id, message]) => ({
      kind: 'secret',
      name: id.slice(id.indexOf('/') + 1),
      reason: 'notReached',
      message,
    })),
    notes: [
      ...(wantsSecrets ? [] : secretNote(secrets.length)),
      ...[...missing].map(([id, reason]) => `Left out: the value of ${id}. ${reason}`),
      ...(images.length > 0 ? [] : imageNote(local)),
      ...(unseen.length === 0
        ? []
        : [`Whether a registry has ${listText(unseen)} is not known: no reached engine has it.`]),
    ],
  };
}

/** Secrets of the swarm from running tasks, and those of Compose projects from their files. */
async function readSecrets(
  secrets: readonly Definition[],
  tasks: readonly RunningTask[],
  engines: ReadonlyMap<string, DockerEngine>,
  connections: SwarmConnections,
  context: RunContext,
): Promise<SecretValues> {
  const ofSwarm = secrets.filter((one) => !isMountedFile(one));
  const helpers = new RunHelpers(connections.journals, 'backup', context.log);
  try {
    const found = [
      await readSecretValues(ofSwarm, tasks, context),
      await readSecretFiles(secrets, engines, helpers, context),
    ];
    return {
      values: new Map(found.flatMap(({ values }) => [...values])),
      missing: new Map(found.flatMap(({ missing }) => [...missing])),
    };
  } finally {
    await helpers.close();
  }
}

/** Writes the dumps, then the images. @returns what could not be read, by ID, and why */
export async function writeServiceParts(
  { dumps, images, tasks }: ServiceParts,
  engines: ReadonlyMap<string, DockerEngine>,
  archive: SwarmArchiveWriter,
  context: RunContext,
): Promise<Map<string, string>> {
  const failed = new Map<string, string>();
  for (const dump of dumps) {
    const content = archive.content(dumpFolder(dump.service, dump.name));
    const problem = await writeDump(dump, tasks, content, context);
    if (problem !== undefined) failed.set(dump.id, problem);
  }
  for (const { name, nodes } of images) {
    const engine = engines.get(nodes[0] ?? '');
    if (engine === undefined) throw new Error(`No engine has the image ${name} any more.`);
    const problem = await writeImage(name, engine, archive.content(imageFolder(name)), context);
    if (problem !== undefined) failed.set(`image/${name}`, problem);
  }
  return failed;
}

function dumpEntry({ id, service, name, load }: DumpCommand) {
  const folder = dumpFolder(service, name);
  return { id, service, name, folder, ...defined({ load }) };
}

function secretNote(count: number): string[] {
  if (count === 0) return [];
  const what = count === 1 ? 'The value of 1 secret is' : `The values of ${count} secrets are`;
  return [
    `${what} not in the backup. A restore asks for them. To include them, add the part "secrets".`,
  ];
}

function imageNote(local: readonly LocalImage[]): string[] {
  if (local.length === 0) return [];
  const names = listText(local.map(({ name }) => name));
  return [
    `${counted(local.length, 'image')} in no registry: ${names}. To include them, add the part "images".`,
  ];
}

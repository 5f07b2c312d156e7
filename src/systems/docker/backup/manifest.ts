import type { Note } from '../archive/notes';
import { defined } from '../../../core/util/defined';
import type { Clock } from '../../../core/ports';
import { VERSION } from '../../../core/version';
import type { ReachedEngines } from '../cluster/engines';
import { swarmSchema, type SwarmService } from '../engine/apiSchemas';
import { composeOf } from '../compose/generate/stack';
import { volumeFolder, type Definition, type SwarmManifest } from '../archive/layout';
import { isInComposeProject } from '../compose/projects/decideContainer';
import { isPodman } from '../images/engineImages';
import type { BackupSelection } from '../inventory/scope';
import { servicesMounting } from '../inventory/volumes';

type Volume = SwarmManifest['volumes'][number];

/** Builds the manifest entry for a volume whose content is backed up. */
export function volumeEntry(volume: Definition, services: readonly SwarmService[]): Volume {
  const node = volume.node ?? '';
  const { id, name, stack, value } = volume;
  return {
    id,
    node,
    name,
    driver: typeof value.Driver === 'string' ? value.Driver : 'local',
    folder: volumeFolder(node, name),
    ...defined({ stack }),
    services: servicesMounting(services, name).map(({ Spec }) => Spec.Name),
  };
}

/** Builds the manifest's fields about the engine and the swarm. */
export async function manifestHead(
  cluster: string,
  reached: ReachedEngines,
  all: readonly Definition[],
  clock: Clock,
  signal: AbortSignal,
): Promise<Pick<SwarmManifest, 'format' | 'created' | 'by' | 'cluster' | 'engine' | 'swarm'>> {
  const { engine, node, info } = reached.main;
  return {
    format: 'cluster-backup/swarm',
    created: clock.now().toISOString(),
    by: VERSION,
    cluster,
    engine: {
      name: node,
      version: info.ServerVersion ?? 'unknown',
      apiVersion: await engine.apiVersion(signal),
      ...defined({ os: info.OSType, architecture: info.Architecture }),
      ...(isPodman(reached.main) && { podman: true }),
    },
    ...swarmEntry(all),
  };
}

/** Whether managers need an unlock key when they start. */
export function isAutolocked(all: readonly Definition[]): boolean {
  const found = all.find(({ kind }) => kind === 'swarm');
  if (found === undefined) return false;
  return swarmSchema.parse(found.value).Spec.EncryptionConfig?.AutoLockManagers === true;
}

function swarmEntry(all: readonly Definition[]): Pick<SwarmManifest, 'swarm'> {
  const found = all.find(({ kind }) => kind === 'swarm');
  if (found === undefined) return {};
  const { ID, CreatedAt } = swarmSchema.parse(found.value);
  const nodes = all.filter(({ kind }) => kind === 'node');
  return {
    swarm: {
      id: ID,
      ...defined({ created: CreatedAt }),
      nodes: nodes.length,
      managers: nodes.filter(({ value }) => typeof value.ManagerStatus === 'object').length,
      autolock: isAutolocked(all),
    },
  };
}

/** How many of a stack's losses are listed. The rest are only counted. */
const MAX_LISTED_LOSSES = 3;

/**
 * Builds a Compose file for each complete stack that converts without loss, and notes for the other stacks.
 *
 * @param all all definitions of the cluster, because a stack may use the networks of others
 */
export function buildStackFiles(
  all: readonly Definition[],
  { only, definitions }: BackupSelection,
): { stacks: { name: string; yaml: string }[]; notes: Note[] } {
  const projects = new Set(all.filter(isInComposeProject).map(({ stack }) => stack));
  const isSwarmStack = (name: string) =>
    !projects.has(name) || all.some((one) => one.kind === 'service' && one.stack === name);
  const chosen =
    only === undefined
      ? definitions.flatMap(({ stack }) => stack ?? [])
      : only.flatMap(({ kind, name }) => (kind === 'stack' ? name : []));
  const names = new Set([...new Set(chosen)].filter(isSwarmStack));
  const stacks: { name: string; yaml: string }[] = [];
  const notes: Note[] = [];
  for (const name of [...names].sort()) {
    const compose = composeOf(name, all);
    if ('yaml' in compose) stacks.push({ name, yaml: compose.yaml });
    else {
      const listed = compose.loss.slice(0, MAX_LISTED_LOSSES).join('; ');
      const more =
        compose.loss.length > MAX_LISTED_LOSSES
          ? `; and ${compose.loss.length - MAX_LISTED_LOSSES} more`
          : '';
      const text = `Stack ${name} has no Compose file, because it would lose: ${listed}${more}.`;
      notes.push({ kind: 'noComposeFile', object: name, text });
    }
  }
  return { stacks, notes };
}

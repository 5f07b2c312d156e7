import { createHash } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import type { RestoreChoices } from '../../../../core/model/model';
import type { CachedReads, PlannedChange } from '../../../../core/model/plan';
import type { RunContext } from '../../../../core/ports';
import { conflictPolicyOf } from '../../../../core/model/restoreChoices';
import { rm, writeFileAtomic } from '../../../../host/fs/retryingFs';
import { readSmallText } from '../../../../host/fs/smallFile';
import { callEngine } from '../../engine/callEngine';
import { engineId } from '../../cluster/engines';
import { labelledSchema } from '../../engine/apiSchemas';
import type { DockerEngine } from '../../engine/engine';
import { definitionId, excludedIn, RESTORED_LABEL } from '../../archive/layout';
import { isUnnamedVolume } from '../../inventory/unnamedVolumes';
import { isLocalFolder } from '../../inventory/volumes';
import { candidateNames, type VolumeState } from '../../changes/model';
import type { ChangeTask } from '../../changes/changeTask';
import { targetNodeFor } from '../../changes/targetNode';
import { compareRoots, type Candidate, type Comparing } from '../contents/compareRoots';
import { volumeRoot } from '../contents/root';
import { volumeStateId } from '../../changes/decideVolume';

const recordSchema = z.object({
  version: z.literal(2),
  /** Only for people who read the file. */
  node: z.string(),
  /** The name of a volume, or the path of a folder. */
  volume: z.string(),
  /** Distinguishes the volume from others with the same name. For a folder, its machine's time. */
  identity: z.string(),
  /** Earlier releases also wrote `begun`, which says nothing about the files that exist now. */
  state: z.literal('done'),
  /** The checksum of the restored content. */
  sha256: z.string(),
});
type VolumeRecord = z.infer<typeof recordSchema>;

/**
 * Remembers which content was restored into a volume, so that a second run makes no second copy under a new name. A
 * record applies only to the exact volume it was written for.
 */
export class VolumeRecords {
  private readonly folder: string;

  /** @param state the user's state folder */
  constructor(state: string) {
    this.folder = join(state, 'swarm-restores');
  }

  /** @param engine the ID that the engine reports */
  async read(engine: string, volume: string): Promise<VolumeRecord | undefined> {
    try {
      return recordSchema.parse(JSON.parse(await readSmallText(this.file(engine, volume))));
    } catch {
      // The file is missing or not ours, so nothing is known.
      return undefined;
    }
  }

  async write(engine: string, record: Omit<VolumeRecord, 'version' | 'state'>): Promise<void> {
    await mkdir(this.folder, { recursive: true, mode: 0o700 });
    const text = `${JSON.stringify({ version: 2, state: 'done', ...record }, undefined, 2)}\n`;
    await writeFileAtomic(this.file(engine, record.volume), text, { mode: 0o600 });
  }

  async forget(engine: string, volume: string): Promise<void> {
    await rm(this.file(engine, volume), { force: true });
  }

  private file(engine: string, volume: string): string {
    const name = createHash('sha256').update(`${engine}\0${volume}`).digest('hex').slice(0, 32);
    return join(this.folder, `${name}.json`);
  }
}

const volumeSchema = labelledSchema.extend({ CreatedAt: z.string().nullish() });

/** Returns what distinguishes a volume from others of the same name: our label, or else its creation time. */
export async function readVolumeIdentity(
  engine: DockerEngine,
  volume: string,
  signal: AbortSignal,
): Promise<string> {
  const { CreatedAt, Labels } = await callEngine(
    engine,
    (docker) => docker.getVolume(volume).inspect(),
    { purpose: 'describe a volume', signal },
    volumeSchema,
  );
  return Labels?.[RESTORED_LABEL] ?? CreatedAt ?? '';
}

/**
 * Returns the state of each existing volume by its ID on the target. A record only explains why a volume differs,
 * because restored content may have changed since.
 */
export async function compareVolumes(
  changes: readonly PlannedChange[],
  from: Comparing & Pick<ChangeTask, 'source' | 'live'> & { records: VolumeRecords },
  context: RunContext,
): Promise<{ states: Map<string, VolumeState>; cachedReads: CachedReads }> {
  const { source, live, choices, records } = from;
  const candidates = new Map<string, Candidate & { facts: { state: VolumeState } }>();
  for (const { id, name, chosen, target } of changes) {
    const content = source.contents.get(id);
    const definition = source.definitions.find((one) => one.id === id);
    if (!chosen || definition?.kind !== 'volume') continue;
    const node = targetNodeFor(definition.node ?? '', { source, target: live.target, choices });
    const engine = node === undefined ? undefined : live.engines.get(node.name);
    if (node === undefined || engine === undefined) continue;
    for (const volumeName of namesToCompare({ id, name, target }, choices)) {
      const targetId = definitionId('volume', volumeName, node.name);
      const existing = live.target.definitions.find((one) => one.id === targetId);
      const stateId = volumeStateId(id, targetId, source);
      if (candidates.has(stateId) || !existing || content?.sha256 === undefined) continue;
      const identity = await readVolumeIdentity(engine.engine, volumeName, context.signal);
      const record = await records.read(engineId(engine), volumeName);
      const isRestored = record?.identity === identity && record.sha256 === content.sha256;
      // The helper stays, so it would keep a share mounted, and an unnamed volume from being deleted with its container.
      const isShared = isLocalFolder(existing) && !isUnnamedVolume(volumeName);
      candidates.set(stateId, {
        id,
        content,
        root: volumeRoot(engine, volumeName, excludedIn(source.manifest, content.folder)),
        key: [engineId(engine), volumeName, identity, content.sha256].join(' '),
        facts: { state: isRestored ? 'restored' : 'unknown' },
        sharedVolume: isShared ? volumeName : undefined,
      });
    }
  }
  const cachedReads = await compareRoots([...candidates.values()], from, context);
  const states = new Map([...candidates].map(([id, { facts }]) => [id, facts.state]));
  return { states, cachedReads };
}

/**
 * Lists the names whose existing volumes affect the decision. With an explicit new name, the old name does not matter.
 */
function namesToCompare(
  { id, name, target }: { id: string; name: string; target: string | undefined },
  choices: RestoreChoices,
): Set<string> {
  const explicit = choices.rename?.[id];
  const names =
    explicit !== undefined
      ? [explicit]
      : conflictPolicyOf(choices, id) === 'rename'
        ? [name, candidateNames(name).next().value]
        : [name];
  return new Set(target === undefined ? names : [...names, target]);
}

import { coreErrors } from '../../../core/errors';
import type { RecordStore } from '../../../core/ports';
import { restoreRecordSchema, type RestoreRecord } from '../../../core/model/restoreRecord';
import { renamedRecord } from '../../../core/operations/replace/renamedRecord';
import { textAt } from '../../shared/jsonValues';
import { callEngine } from '../engine/callEngine';
import type { ClusterEngines, ReachedEngines } from '../cluster/engines';
import type { DockerEngine } from '../engine/engine';
import { RESTORED_LABEL } from '../archive/layout';
import { removeEngineObject } from '../helperContainers/helperContainers';
import { volumesSchema } from '../engine/apiSchemas';

/*
 * A restore's record is the label of an empty volume, because a volume needs no image and outlasts `docker system prune`.
 * Labels can't be changed, so each revision is a new volume, which is created before the previous one is deleted.
 */
const RECORD_LABEL = 'cluster-backup.restore';
/** The name that the volume's node has in the record. */
const NODE_LABEL = 'cluster-backup.restore.node';
const NAME = /^cluster-backup-restore-([0-9a-z]{26})-(\d{6})$/;

/** `docker volume prune` skips volumes that have options, and people run it when a restore has filled the disk. */
const UNPRUNED = { DriverOpts: { type: 'tmpfs', device: 'tmpfs' } };

const nameOf = (volume: unknown) => textAt(volume, 'Name') ?? '';
const byName = (a: unknown, b: unknown) => nameOf(a).localeCompare(nameOf(b), 'en');

export function isRecordVolume(volume: unknown): boolean {
  return NAME.test(nameOf(volume)) && textAt(volume, 'Labels', RECORD_LABEL) !== undefined;
}

/** Returns the newest revision of each record among these volumes, with the names that their nodes have today. */
export function recordsIn(found: readonly Pick<Revision, 'node' | 'volume'>[]): RestoreRecord[] {
  const revisions = found
    .filter(({ volume }) => isRecordVolume(volume))
    .sort((a, b) => byName(a.volume, b.volume));
  const records = revisions.map(({ volume }) => {
    const copies = revisions.filter((copy) => nameOf(copy.volume) === nameOf(volume));
    const names = new Map(
      copies.map((copy) => [textAt(copy.volume, 'Labels', NODE_LABEL), copy.node]),
    );
    return renamedRecord(parseRecord(volume), (node) => names.get(node) ?? node);
  });
  return [...new Map(records.map((record) => [record.id, record])).values()];
}

function parseRecord(volume: unknown): RestoreRecord {
  try {
    return restoreRecordSchema.parse(JSON.parse(textAt(volume, 'Labels', RECORD_LABEL) ?? ''));
  } catch (cause) {
    throw coreErrors.restoreUnfinished({
      message: `The volume ${nameOf(volume)} records an unfinished restore that this version can't read.`,
      next: 'Finish that restore with the version that began it. If your data is as it should be, delete this volume.',
      cause,
    });
  }
}

export function recordVolumes(engines: ClusterEngines): RecordStore {
  return {
    async list(signal) {
      return recordsIn(await findRevisions(await engines.reach(signal), signal));
    },
    async save(record, signal) {
      const reached = await engines.reach(signal);
      const previous = await findRevisions(reached, signal, record.id);
      const revision = Number(NAME.exec(nameOf(previous.at(-1)?.volume))?.[2] ?? 0) + 1;
      const volume = {
        Name: `cluster-backup-restore-${record.id}-${String(revision).padStart(6, '0')}`,
        Labels: { [RECORD_LABEL]: JSON.stringify(record), [RESTORED_LABEL]: record.id },
      };
      // Another configuration may have another main engine, but it can't read a place without the place's engine.
      const nodes = new Set(record.marks.map(({ id }) => id.split('/')[1]));
      const others = reached.all.filter(({ node }) => nodes.has(node));
      for (const { engine, info, node } of new Set([reached.main, ...others])) {
        const Labels = { ...volume.Labels, [NODE_LABEL]: node };
        const body = { ...volume, Labels, ...(info.OSType !== 'windows' && UNPRUNED) };
        const request = { purpose: 'record the restore', signal };
        await callEngine(engine, (docker) => docker.createVolume(body), request);
      }
      await deleteRevisions(previous);
    },
    async delete(id, signal) {
      await deleteRevisions(await findRevisions(await engines.reach(signal), signal, id));
    },
  };
}

interface Revision {
  engine: DockerEngine;
  node: string;
  volume: unknown;
}

/** Oldest first. */
async function findRevisions(
  { all }: ReachedEngines,
  signal: AbortSignal,
  id = '',
): Promise<Revision[]> {
  const query = { filters: { label: [RECORD_LABEL] } };
  const request = { purpose: 'look for unfinished restores', signal };
  const found = await Promise.all(
    all.map(async ({ engine, node }) => {
      const { Volumes } = await callEngine(
        engine,
        (docker) => docker.listVolumes(query),
        request,
        volumesSchema,
      );
      return (Volumes ?? []).map((volume) => ({ engine, node, volume }));
    }),
  );
  return found
    .flat()
    .filter(({ volume }) => isRecordVolume(volume) && nameOf(volume).includes(id))
    .sort((a, b) => byName(a.volume, b.volume));
}

async function deleteRevisions(revisions: readonly Revision[]): Promise<void> {
  for (const { engine, volume } of revisions)
    await removeEngineObject(engine, 'volume', nameOf(volume));
}

import { Readable } from 'node:stream';
import { coreErrors, throwIfCancelled, toErrorInfo } from '../../../core/errors';
import type {
  BackupRequest,
  BackupSource,
  EncryptedTempFile,
  RunContext,
} from '../../../core/ports';
import { incrementalSettingsOf } from '../../../core/incremental/settings';
import { defined } from '../../../core/util/defined';
import { listAt, valueAt } from '../../shared/jsonValues';
import { isRestoreRecord } from '../objects/generated';
import { stringifyExact } from '../../shared/exactJson';
import { discover, type Discovery, isStored } from '../api/discovery';
import { readIdentity, readVersion } from '../api/identity';
import { isSameCluster } from '../api/sameCluster';
import type { TakeObject } from '../api/list';
import { type Resource, resourceSchema } from '../objects/resource';
import { FORMAT_NAME, FORMAT_VERSION, type Header } from '../archive/layout';
import { type AddObject, writeArchive } from '../archive/writer';
import { kubernetesCapabilities } from '../capabilities';
import type { KubernetesConnections } from '../connections';
import type { KubernetesObject } from '../objects/object';
import { pathOf } from '../objects/paths';

import { savesData, WantedData } from './wantedData';
import { isHelper, PODS } from '../objects/pods';
import { dataCoverage } from '../archive/storedData';
import { uncheckedDumpGaps } from '../../../databases/userCommand';
import { describeGaps, emptyError, gapId, momentNotes } from '../archive/gaps';
import { MomentLostError, readObjects } from './readObjects';
import { safetySettings } from './safety';
import { coverageOf, isSelected, namedNamespaces, passes, selectionOf } from '../archive/selection';
import { currentSelection, NAMESPACES, survey, type Survey } from '../cluster/survey';
import { CLAIMS } from '../objects/known';
import { asStarted, isHeld } from '../objects/marks';
import { InventoryCollector } from './inventory';
import { LabelledObjects } from './labelledObjects';
import { parseLabelSelector } from '../objects/labelSelector';

/** After that many, each resource is read as it is when its turn comes. */
const ATTEMPTS_AT_ONE_MOMENT = 3;
const MAX_NAMED_UNSAVED = 100;
const CHUNK_BYTES = 64 * 1024;

/**
 * Reads the cluster into an encrypted temporary file, and returns that as a stream. So a backup can start again, and a
 * slow backup folder can't make it outlast the few minutes for which etcd keeps a version.
 */
export async function startBackup(
  connections: KubernetesConnections,
  request: BackupRequest,
  context: RunContext,
): Promise<BackupSource> {
  if (!kubernetesCapabilities.modes.some(({ id }) => id === request.mode)) {
    throw coreErrors.unsupported({ message: `Kubernetes has no backup mode "${request.mode}".` });
  }
  if (savesData(connections.settings, request))
    await request.repositories?.assertReady(
      incrementalSettingsOf(connections.settings.incremental)?.bucket,
      context.signal,
    );
  const apart: string[] = [];
  for (let attempt = 1; ; attempt++) {
    const atOneMoment = attempt <= ATTEMPTS_AT_ONE_MOMENT;
    const file = connections.openTempFile();
    const stop = new AbortController();
    const own = { ...context, signal: AbortSignal.any([context.signal, stop.signal]) };
    try {
      const plan = await planBackup(connections, request, atOneMoment, own);
      if (plan.moment) plan.moment.except = [...new Set([...plan.moment.except, ...apart])];
      return await readInto(file, connections, request, plan, own);
    } catch (error) {
      stop.abort();
      file.close();
      const isCut = ['http.cut', 'http.reset'].includes(toErrorInfo(error).code);
      if (!atOneMoment || !(isCut || error instanceof MomentLostError)) throw error;
      if (error instanceof MomentLostError) apart.push(...error.apart);
      context.log.info(`The backup starts again. ${(error as Error).message}`);
    }
  }
}

type PlannedBackup = Survey & { header: Header; discovery: Discovery };

async function planBackup(
  connections: KubernetesConnections,
  request: BackupRequest,
  atOneMoment: boolean,
  { signal, clock }: RunContext,
): Promise<PlannedBackup> {
  const { scope, encryption, purpose } = request;
  const client = await connections.client();
  const kubernetesVersion = await readVersion(client, signal);
  const discovery = await discover(client, signal);
  const { settings } = connections;
  const configured = scope?.writes
    ? selectionOf(safetySettings(settings, scope.writes), discovery.resources)
    : selectionOf(settings, discovery.resources, scope?.only);
  // A comparison must tell a deleted object from one that has lost its labels.
  if (purpose !== undefined) delete configured.resources.labels;
  const surveyed = await currentSelection(client, configured, signal);
  const home = namedNamespaces(surveyed)?.[0] ?? client.namespace ?? 'default';
  const cluster = await readIdentity(client, home, signal);
  await request.checkCluster?.((origin) => isSameCluster(origin, cluster));
  const found = await survey(client, discovery, surveyed, signal);
  // A namespace without the labels may have been created before the moment.
  const selection = await currentSelection(client, surveyed, signal);
  const created = clock.now().toISOString();
  const moment = atOneMoment ? found.moment : undefined;
  if (moment !== undefined && idsOf(await discover(client, signal)) !== idsOf(discovery)) {
    throw new MomentLostError('A resource was added or removed.');
  }

  const storesSecrets = purpose === 'comparison' || (encryption?.kind ?? 'none') !== 'none';
  const lists = found.lists.filter(({ resource }) => storesSecrets || resource.id !== 'secrets');
  // What a restore is about to create does not exist yet.
  const gaps = found.gaps.filter(({ reason }) => !scope?.writes || reason !== 'notFound');
  if (lists.length < found.lists.length) gaps.push({ reason: 'unencrypted', resource: 'secrets' });
  const resources = new Map(
    lists.map(({ resource }) => [resource.id, resourceSchema.parse(resource)]),
  );
  const header: Header = {
    format: FORMAT_NAME,
    version: FORMAT_VERSION,
    created,
    kubernetesVersion,
    cluster,
    selection,
    ...defined({ moment }),
    resources: [...resources.set(NAMESPACES.id, NAMESPACES).values()],
  };
  const unlisted = found.unlisted.filter((name) =>
    isSelected(selection, { resource: NAMESPACES.id, name }),
  );
  return { ...found, lists, unlisted, gaps, moment, header, discovery };
}

function idsOf({ resources }: Discovery): string {
  return resources
    .filter(isStored)
    .map(({ id }) => id)
    .sort()
    .join();
}

async function readInto(
  file: EncryptedTempFile,
  connections: KubernetesConnections,
  request: BackupRequest,
  plan: PlannedBackup,
  context: RunContext,
): Promise<BackupSource> {
  const { purpose, scope } = request;
  const { signal, progress } = context;
  const wanted = new WantedData(connections, request);
  const client = await connections.client();
  const { header, gaps, objectCount } = plan;
  const inventory = new InventoryCollector(connections.settings, header.selection, plan);
  let read = 0;
  let stored = 0;
  let size = 0;
  const unsaved = scope?.writes && new Set(scope.writes.overwritten);
  const selector = parseLabelSelector(header.selection.resources.labels ?? '');
  const labelled = selector && new LabelledObjects(selector);
  if (labelled) {
    progress({ phase: 'Looking for objects with the labels' });
    await readObjects(client, plan, labelled.takerOf, signal);
  }
  const fill = async (add: AddObject) => {
    const takerOf =
      ({ id }: Resource): TakeObject =>
      async (object, json) => {
        const { name, namespace } = object.metadata;
        const ref = { resource: id, namespace, name };
        progress({
          phase: 'Reading objects',
          done: ++read,
          total: Math.max(read, objectCount),
          unit: 'records',
        });
        if (!isSelected(header.selection, ref) || isHelper(object) || isRestoreRecord(object))
          return;
        if (labelled?.has(ref, object) === false) {
          const isUser = id === PODS.id && labelled.usesChosenClaim(object);
          if (isUser) wanted.note(ref, object);
          inventory.noteUnlabelled(ref, object, isUser);
          return;
        }
        inventory.note(ref, object);
        if (id === CLAIMS && selector?.rulesOut(object))
          inventory.noteUnlabelled(ref, object, false);
        else wanted.note(ref, object);
        // A comparison shows it as started.
        if (purpose === 'comparison' && isHeld(object))
          context.log.warn(`${pathOf(ref)} is stopped by a backup or a restore.`);
        if (
          purpose === undefined &&
          servesNoVersion(object) &&
          passes(header.selection.resources, name)
        ) {
          gaps.push({ reason: 'unavailable', resource: name, detail: 'Its CRD serves no version' });
        }
        stored++;
        unsaved?.delete(pathOf(ref));
        const started = asStarted(object);
        await add(ref, started === object ? json : Buffer.from(stringifyExact(started)));
      };
    gaps.push(...(await readObjects(client, plan, takerOf, signal)));
    gaps.push(...(await wanted.save(header.selection, context)));
    for (const { id } of wanted.data?.incremental.contents ?? []) unsaved?.delete(id);
    const { data, halfRestored } = wanted;
    return {
      gaps,
      data,
      ...defined({ countedTables: request.countedTables }),
      ...(halfRestored.length > 0 && { halfRestored }),
    };
  };
  await writeArchive(header, fill, (chunk) => {
    size += chunk.length;
    return file.append(chunk);
  });
  if (stored === 0 && purpose === undefined) throw emptyError(client.where, gaps);
  return {
    stream: Readable.from(chunksOf(file, size, signal), { objectMode: false }).once('close', () =>
      file.close(),
    ),
    size,
    systemVersion: header.kubernetesVersion,
    origin: defined(header.cluster),
    isSameCluster: (origin) => isSameCluster(origin, header.cluster),
    halfRestored: wanted.halfRestored,
    notes: [...momentNotes(header), ...wanted.notes],
    gaps: [
      ...describeGaps(gaps, header, connections.name, connections.settings),
      ...uncheckedDumpGaps(purpose ? [] : wanted.unchecked),
    ],
    inventory: () =>
      Promise.resolve(
        inventory.finish(
          wanted.data,
          gaps,
          wanted.halfRestored,
          wanted.databases,
          wanted.missingPaths,
        ),
      ),
    coverage: [...dataCoverage(wanted.data), ...coverageOf(header.selection, gaps)],
    // A restore must not replace what its safety backup lacks.
    incomplete: unsaved
      ? [...unsaved].slice(0, MAX_NAMED_UNSAVED)
      : purpose === 'safety'
        ? gaps.filter(({ reason }) => reason !== 'notFound').map(gapId)
        : wanted.failed,
  };
}

/** The objects of such a CRD stay in etcd, but no request reaches them. */
function servesNoVersion(object: KubernetesObject): boolean {
  return (
    object['kind'] === 'CustomResourceDefinition' &&
    !listAt(object, 'spec', 'versions').some((version) => valueAt(version, 'served') === true)
  );
}

function* chunksOf(file: EncryptedTempFile, size: number, signal: AbortSignal): Generator<Buffer> {
  for (let at = 0; at < size; at += CHUNK_BYTES) {
    throwIfCancelled(signal);
    yield file.read(at, Math.min(CHUNK_BYTES, size - at));
  }
}

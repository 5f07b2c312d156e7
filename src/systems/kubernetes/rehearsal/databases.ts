import { hasCode } from '../../../core/errors';
import type {
  DatabaseSource,
  DataReader,
  ItemisedAdapter,
  LiveRestore,
  RunContext,
  TemporaryDatabases,
} from '../../../core/ports';
import { resticErrors } from '../../../restic/errors';
import { serverSettingsOf } from '../../../databases/field';
import type { FindTargets } from '../../../databases/live/targets';
import { isLogOf } from '../../../databases/record';
import { SCRATCH_MOUNT } from '../../../databases/load/restoreDatabase';
import { commandAs, runCommand } from '../../../databases/scripts';
import type {
  DatabaseSite,
  OpenDatabaseSite,
  SavedDatabase,
  ScratchContainer,
} from '../../../databases/rehearse/site';
import { temporaryDatabases } from '../../../databases/temporaryDatabases';
import {
  contentOf,
  type DatabaseDump,
  dumpId,
  serversOf,
  type StoredData,
} from '../archive/storedData';
import type { KubernetesConnections } from '../connections';
import { DataRun } from '../data/dataRun';
import { databaseKeysOf, workloadNamesOf } from '../data/dumps';
import { withDatabasePod } from '../data/helper/databasePod';
import { asSaved } from '../data/helper/helperPod';
import { terminalIn } from '../data/helper/terminal';
import { openConnections } from '../openConnections';
import { dataNamesOf } from '../restore/choices';
import { findLiveTargets, type PodTarget } from '../restore/data/liveTargets';
import { archiveSource } from '../restore/sources';
import { rehearseClaims } from './claims';
import { assertNodeCanSpare } from './nodeSpace';
import { networkWarning } from './podNetwork';
import { sendFiles } from './sendFiles';

/** The data of a backup, and the real cluster. */
interface Opened {
  connections: KubernetesConnections;
  stored: StoredData;
  data: DataReader;
}

/** Uses temporary pods in the real cluster. None of them mounts a claim. */
export const kubernetesDatabases: TemporaryDatabases = {
  ...temporaryDatabases(async (source, context) => siteOf(await open(source), context)),
  liveAdapter,
  async rehearse(source, context) {
    if (source.report.incremental === undefined) return { databases: [], notes: [] };
    const opened = await open(source);
    try {
      const { connections, stored, data } = opened;
      const claims = await rehearseClaims(connections, stored, data, context);
      const shared = temporaryDatabases(() => Promise.resolve(siteOf(opened, context)));
      const { databases, notes } = await shared.rehearse(source, context);
      return { ...claims, databases, notes: [...claims.notes, ...notes] };
    } finally {
      await opened.connections.close();
    }
  },
};

function liveAdapter(restore: LiveRestore): ItemisedAdapter | undefined {
  const connections = restore.adapter.connections as KubernetesConnections;
  let running: PodTarget[] = [];
  const findTargets: FindTargets = async (_, request, context) => {
    const targets = await findLiveTargets(connections, request, context);
    running = targets.servers;
    return targets;
  };
  const openSite: OpenDatabaseSite = async (source, context) => {
    const serverWith = (id?: string) => running.find((server) => server.id === id);
    // The pod gets all data of the server, so it stays in that one's namespace if it can.
    const modelOf = (dump: string) => serverWith(dump) ?? serverWith(source.target);
    const site = siteOf({ ...(await readData(source)), connections }, context, modelOf);
    return { ...site, close: () => Promise.resolve() };
  };
  const shared = temporaryDatabases(openSite, findTargets).liveAdapter?.(restore);
  const { choices } = restore;
  if (shared === undefined || choices.answers?.['into'] !== undefined) return shared;
  return {
    ...shared,
    openRestore: (request) => ({
      async plan(context) {
        const plan = await (await shared.openRestore(request, context)).plan(context);
        const changes = plan.changes.map((change) => ({
          ...change,
          ...dataNamesOf(change.id, choices),
        }));
        return { ...plan, changes };
      },
    }),
  };
}

async function open(source: DatabaseSource): Promise<Opened> {
  const { cluster, env, state } = source;
  const connections = openConnections({ ...cluster, secrets: {} }, env, { state });
  return { ...(await readData(source)), connections };
}

async function readData({ data, ...source }: DatabaseSource): Promise<Omit<Opened, 'connections'>> {
  const { summary } = await archiveSource(await source.open())(() => undefined);
  if (summary.data === undefined || data === undefined)
    throw resticErrors.noRepository({
      message: 'The data of this backup is in repositories that are not next to its file.',
    });
  return { stored: summary.data, data };
}

/** Accepts `[NAMESPACE/]POD` and `[NAMESPACE/]WORKLOAD`. The pod of a Deployment ends with two hashes. */
export function namesDump(
  text: string,
  dump: Pick<DatabaseDump, 'namespace' | 'workload'>,
): boolean {
  const name = text.startsWith(`${dump.namespace}/`) ? text.slice(dump.namespace.length + 1) : text;
  const workload = name.replace(/-[b-df-hj-np-tv-z2-9]{5,10}-[b-df-hj-np-tv-z2-9]{5}$/, '');
  return workloadNamesOf(dump).includes(name) || workload === dump.workload;
}

/** @param modelOf returns the running server whose namespace and pod a dump gets, instead of those in the backup */
function siteOf(
  { connections, stored, data }: Opened,
  context: RunContext,
  modelOf?: (dump: string) => PodTarget | undefined,
): DatabaseSite<SavedDatabase & { dump: DatabaseDump }> {
  const contentWith = (id: string) =>
    stored.incremental.contents.find((content) => content.id === id);
  const read = (stream: DatabaseDump) => data.dump(contentOf(stored, stream), context.signal);
  const warnings = new Set<string>();
  const warnOnce = (text: string) => {
    if (!warnings.has(text)) context.log.warn(text);
    warnings.add(text);
  };
  // A restore loads the same data into a server that has a network.
  const warnOfNetwork = modelOf ? undefined : warnOnce;
  return {
    databases: serversOf(stored).map((dump) => ({
      dump,
      id: dumpId(dump),
      name: `${dump.namespace}/${dump.workload}`,
      isCalled: (name) => namesDump(name, dump),
      server: dump.database,
      settings: serverSettingsOf(connections.settings.databases, databaseKeysOf(dump)),
      dumpBytes: contentWith(dumpId(dump))?.bytes ?? 0,
      fileBytes: dump.database.hasFiles ? contentWith(dump.database.place)?.bytes : undefined,
      logs: (stored.logs ?? [])
        .filter((log) => isLogOf(dumpId(log), dumpId(dump)))
        .map((log) => ({
          database: log.database,
          bytes: contentOf(stored, log).bytes,
          read: () => read(log),
        })),
      readDump: () => read(dump),
    })),
    async withContainer(saved, bytes, work) {
      const model = modelOf?.(saved.id);
      const dump = { ...saved.dump, ...model?.owner };
      const run = await DataRun.open(connections, context);
      const { name, digests: [exact = name] = [] } = dump.database.image;
      const readFiles = (place: string, signal: AbortSignal) => {
        const claim = contentWith(place);
        return claim ? data.dump(claim, signal) : [];
      };
      // A dump also loads into another build.
      const images = [...new Set([exact, name, model?.backup.database.image.name ?? name])];
      for (;;) {
        const image = images.shift() ?? name;
        try {
          return await withScratchPod(run, { dump, image, bytes, readFiles, warnOfNetwork }, work);
        } catch (error) {
          if (images.length === 0 || !hasCode(error, 'kubernetes.imageMissing')) throw error;
        }
      }
    },
    close: connections.close,
  };
}

interface ScratchRequest {
  dump: DatabaseDump;
  image: string;
  bytes: number;
  /** Returns restic's tar of a claim. */
  readFiles: (place: string, signal: AbortSignal) => AsyncIterable<Buffer> | Iterable<Buffer>;
  /** If it is set, the pod must have no network. It is called before the work if the pod may have one. */
  warnOfNetwork: ((text: string) => void) | undefined;
}

function withScratchPod<T>(
  run: DataRun,
  { dump, image, bytes, readFiles, warnOfNetwork }: ScratchRequest,
  work: (container: ScratchContainer) => Promise<T>,
): Promise<T> {
  const saved = asSaved(dump);
  const database = { ...saved.database, image, mount: { path: '', target: SCRATCH_MOUNT } };
  const cutsNetwork = warnOfNetwork !== undefined;
  const request = { ...saved, claim: '', isUnmounted: true, database, cutsNetwork };
  return withDatabasePod(run, request, async (container, helper) => {
    const warning = cutsNetwork ? await networkWarning(helper, run.context) : undefined;
    if (warning !== undefined) warnOfNetwork?.(warning);
    await assertNodeCanSpare(helper, SCRATCH_MOUNT, bytes, run.context.signal);
    // A server needs a folder of its own user, and the top of the volume is root's.
    const volume = `${SCRATCH_MOUNT}/place`;
    await runCommand(helper.confirmedShell, ['mkdir', volume], run.context.signal);
    return work({
      ...container,
      volume,
      restoreFiles: (place, signal, isLeftOut) =>
        sendFiles(
          helper.confirmedShell,
          readFiles(place, signal),
          { server: dump.database, volume, isLeftOut },
          signal,
        ),
      terminal: ({ user, command, ...rest }) =>
        terminalIn(run.cluster.client, helper.container, {
          ...rest,
          command: helper.isRoot ? commandAs(user, command) : command,
        }),
    });
  });
}

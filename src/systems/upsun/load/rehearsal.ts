import {
  coreErrors,
  hasCode,
  messageOf,
  rewordError,
  throwIfCancelled,
} from '../../../core/errors';
import type { StartedDatabase } from '../../../core/model/manifest';
import type {
  RehearsalResult,
  RunContext,
  SelfRestoringSystem,
  SnapshotReport,
  StartRehearsalSystem,
} from '../../../core/ports';
import { counted, truncatedListText } from '../../../text/figures';
import { lackingTables } from '../../../databases/rehearse/lackingTables';
import type { Table } from '../../../databases/record';
import { runActivity } from '../api/activities';
import type { Environment } from '../api/apiSchemas';
import { UpsunConnections } from '../api/connections';
import type { UpsunApi } from '../api/upsunApi';
import type { ExportHead } from '../archive/layout';
import { ExportCursor, readHead } from '../archive/reader';
import { ensureEnvironmentReady } from '../environments/activate';
import { isActive, resolveEnvironment } from '../environments/environments';
import { dumpDatabase, surveyEnvironment, type Survey } from '../export/survey';
import {
  integrationError,
  REHEARSAL_BRANCH,
  rehearsalEnvironment,
  removeUpsunRehearsal,
  START_ANSWERS,
} from '../restore/rehearsal';
import { turnOffMail } from '../restore/rehearsalEffects';
import { loadContent, type Load } from './loadContent';
import { drain } from './mountEntries';
import { targetOf } from './targets';

type Options = Parameters<StartRehearsalSystem>[0];

const ACTIVITY_TIMEOUT_MS = 1_800_000;

/** Rehearses an export in a temporary environment of the cluster's project. */
export async function startExportRehearsal(
  options: Options,
  context: RunContext,
): Promise<SelfRestoringSystem> {
  const { connected, env, open } = options;
  if (connected === undefined) {
    throw coreErrors.unsupported({
      message:
        'An export is rehearsed in its project, but its cluster is not in the configuration.',
      next: 'Add the cluster, and rehearse again.',
    });
  }
  const head = await readHead(open);
  const upsun = new UpsunConnections(connected, env);
  const { parent, name } = await chooseEnvironments(upsun, head, context).catch(
    async (error: unknown) => {
      await upsun.close();
      throw error;
    },
  );
  const removal = `run "cluster-backup verify ${connected.name} --restore --remove ${name}".`;
  let mayExist = false;
  // The environment costs money, so it is deleted also after a cancel. That is possible only when it has been created.
  const uncancelled = () => ({ ...context, signal: AbortSignal.timeout(ACTIVITY_TIMEOUT_MS) });
  // A cancelled process may be ended before the platform is done.
  const announceDeletion = () =>
    context.log.warn(
      `Deleting the temporary environment ${name}. If it stays, it may cost money: ${removal}`,
    );
  return {
    title: `the temporary environment ${name}`,
    async restoreAndCompare() {
      const api = await upsun.api();
      context.log.info(`If this process is killed, ${removal}`);
      throwIfCancelled(context.signal);
      context.signal.addEventListener('abort', announceDeletion);
      mayExist = true;
      if (name !== REHEARSAL_BRANCH) await branch(api, parent, name, uncancelled());
      await turnOffMail(api, name, uncancelled());
      if (name === REHEARSAL_BRANCH)
        await ensureEnvironmentReady(api, name, START_ANSWERS, uncancelled());
      const environment = await ensureEnvironmentReady(api, name, undefined, context);
      if (environment.head_commit !== parent.head_commit)
        context.log.warn(
          `${name} has other code than ${parent.id}. If its services or mounts differ, update its branch.`,
        );
      return loadAndCompare(
        await surveyEnvironment(upsun, environment, context),
        head,
        options,
        context,
      );
    },
    async stop() {
      try {
        if (mayExist) await removeUpsunRehearsal(upsun, name, uncancelled());
      } catch (error) {
        if (context.signal.aborted)
          context.log.warn(`${name} was not deleted: ${messageOf(error)}`);
        throw rewordError(error, () => ({
          next: `${name} may cost money until it is deleted: ${removal}`,
        }));
      } finally {
        context.signal.removeEventListener('abort', announceDeletion);
        await upsun.close();
      }
    },
  };
}

async function chooseEnvironments(upsun: UpsunConnections, head: ExportHead, context: RunContext) {
  const api = await upsun.api();
  const all = await api.environments(context.signal);
  const parent =
    all.filter(isActive).find(({ id }) => id === head.environment) ??
    resolveEnvironment(all, undefined, upsun.connection.environments);
  return { parent, name: await rehearsalEnvironment(api, all, parent, context) };
}

async function branch(api: UpsunApi, parent: Environment, name: string, context: RunContext) {
  await runActivity(api, context, {
    subject: `the creation of ${name}`,
    path: `${api.environment(parent.id)}/branch`,
    // Deploy hooks often fail without data. Each load first deletes that of the parent.
    body: { name, title: name, clone_parent: true, type: 'development' },
    type: 'environment.branch',
    affectedEnvironment: name,
  }).catch((error: unknown) => {
    throw parent.has_remote && hasCode(error, 'upsun.denied') ? integrationError(parent) : error;
  });
}

async function loadAndCompare(
  survey: Survey,
  head: ExportHead,
  { open, report }: Options,
  context: RunContext,
): Promise<RehearsalResult> {
  const databases: StartedDatabase[] = [];
  const result: RehearsalResult = { restored: {}, notes: [], databases };
  const loads = head.contents.flatMap((content): Load[] => {
    const target = targetOf(content, head, survey, {});
    const isWhole = report.leftOut?.incomplete?.includes(content.id) !== true;
    if (isWhole && target && (target.type === 'mount' || target.isAdmin))
      return [{ content, target, paths: [] }];
    result.notes.push(
      `${content.id} was not rehearsed, because ${isWhole ? 'no app of the project can write it' : 'the export could not read it'}.`,
    );
    result.partial = true;
    return [];
  });
  const stream = await open();
  try {
    const cursor = new ExportCursor(
      stream,
      loads.map(({ content }) => content.id),
    );
    for (const load of loads) {
      const { id, type } = load.content;
      // The message is stored unencrypted, so what may name tables or quote rows goes only into the log.
      const fault = (what: string, detail: string) => {
        context.log.warn(detail);
        return coreErrors.checkAfterRestore({ message: `${id}: ${what}.` });
      };
      const start = performance.now();
      context.progress({ phase: `Loading ${id}` });
      await loadContent(survey, load, { bytes: cursor.nextContent(), report }, context).catch(
        (error: unknown) => {
          throw hasCode(error, 'upsun.commandFailed')
            ? fault('it could not be loaded', messageOf(error))
            : error;
        },
      );
      const seconds = Math.round((performance.now() - start) / 1000);
      const lacking = await findLackingTables(survey, load, report, context);
      if (lacking.length > 0)
        throw fault(
          `${counted(lacking.length, 'table')} did not come back completely`,
          truncatedListText(lacking),
        );
      const kind = type === 'mount' ? 'mount' : 'database';
      result.restored[kind] = (result.restored[kind] ?? 0) + 1;
      if (kind === 'mount') continue;
      const { tables = [] } = report.tables?.[id] ?? {};
      const rows = tables.reduce((sum, table) => sum + table.rows, 0);
      databases.push({ name: id, seconds, tables: tables.length, rows });
    }
    await cursor.finish();
    return result;
  } finally {
    stream.destroy();
  }
}

/** Dumps the loaded database, so that its rows are counted in the same way as those of the export. */
async function findLackingTables(
  survey: Survey,
  { content, target }: Load,
  report: SnapshotReport,
  { signal }: RunContext,
): Promise<string[]> {
  if (target.type === 'mount') return [];
  let loaded: Table[] = [];
  await drain(dumpDatabase(survey, target, (dump) => (loaded = dump.tables), signal));
  const tables = (report.tables?.[content.id]?.tables ?? []).map((table) => ({
    ...table,
    database: target.name,
  }));
  return lackingTables(
    { catalog: undefined, contents: { databases: [], tables }, from: 'dump' },
    loaded,
  );
}

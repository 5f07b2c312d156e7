import { tmpdir } from 'node:os';
import { PassThrough } from 'node:stream';
import { defined } from '../../../../core/util/defined';
import { isCancellation, toErrorInfo } from '../../../../core/errors';
import type { ChangeResult, ItemSelector, RestoreChoices } from '../../../../core/model/model';
import type { EngineDumpChange } from '../../../../core/model/changeTypes';
import { info } from '../../../../core/model/planLines';
import type {
  ItemisedPlan,
  ItemisedRequest,
  Replacement,
  RunContext,
} from '../../../../core/ports';
import { isActiveChange, isChosen } from '../../../../core/model/restoreChoices';
import { cancelledAfter, failedWrite } from '../../../shared/objects/outcomes';
import { swarmErrors } from '../../errors';
import { runInContainer } from '../../engine/exec';
import { untilWritable } from '../../engine/untilWritable';
import { INCOMPLETE_CODE, refusalText, type Refusal } from '../../archive/refusals';
import { dumpId, type SwarmManifest } from '../../archive/layout';
import type { ContentSink } from '../../archive/walkArchive';
import type { DockerConnections } from '../../cluster/connections';
import { walkBackup } from '../../data/incremental/restore/walkBackup';
import { assertContentUnchanged } from '../../changes/source';
import { BLOCKER_CODES, type RestoreSource } from '../../changes/model';
import type { WriteRequest } from '../request';
import { DUMP_FOLDER_ANSWER, dumpFile, saveDump, findSaveProblem } from './saveDump';
import { loadedPlace, readLiveTasks, type LiveTask } from './liveTasks';
import { assertInputArrives, withCountedInput } from '../../../../databases/load/countedInput';
import type { Shell } from '../../../../databases/scripts';
import { beginOwnLoad } from '../../../../databases/load/ownLoad';
import { userCommand } from '../../../../databases/userCommand';

const DUMP_KIND = 'dump';
/** The code of a dump that the user's own command loads. */
const OWN_LOAD = 'ownLoad';

type Dump = NonNullable<SwarmManifest['dumps']>[number];
type Request = Pick<ItemisedRequest, 'choices' | 'content'>;

/**
 * The key of the plan's answer that overrides the load command. The command in the backup may be missing or outdated.
 */
export function loadAnswerKey({ service, name }: Dump): `load:${string}` {
  return `load:${service}/${name}`;
}

/** Returns the dump with the load command that the user chose. */
function withLoadCommand(dump: Dump, { answers }: RestoreChoices): Dump {
  const load = answers?.[loadAnswerKey(dump)] || dump.load;
  return load === undefined ? dump : { ...dump, load };
}

/** Whether only dumps are selected. @throws `swarm.unknownItem` for dumps together with other objects */
export function selectsOnlyDumps(only: readonly ItemSelector[] | undefined): boolean {
  const dumps = (only ?? []).filter(({ kind }) => kind === DUMP_KIND);
  if (dumps.length === 0) return false;
  if (dumps.length === only?.length) return true;
  throw swarmErrors.unknownItem({
    message: 'Dumps and other objects can’t be restored together.',
    next: 'Restore the other objects first, then the dumps.',
  });
}

/** Plans loading dumps into running services. Changes nothing. */
export async function planDumps(
  swarm: DockerConnections,
  source: RestoreSource,
  { choices }: Request,
  context: RunContext,
): Promise<ItemisedPlan> {
  const folder = choices.answers?.[DUMP_FOLDER_ANSWER] || undefined;
  const tasks = await (folder === undefined ? readLiveTasks(swarm, context) : undefined);
  const selectedDumps = (source.manifest.dumps ?? [])
    .filter((dump) => isChosen({ only: choices.only }, selectorOf(dump)))
    .map((dump) => withLoadCommand(dump, choices));
  const changes = await Promise.all(
    selectedDumps.map(async (dump): Promise<EngineDumpChange> => {
      const { bytes, refused } = source.dumps.get(dump.id) ?? {};
      const common = {
        ...selectorOf(dump),
        chosen: choices.except?.includes(dump.id) !== true,
        ...defined({ bytes }),
      };
      if (folder !== undefined) {
        const file = dumpFile(folder, dump.service, dump.name);
        const reason =
          bytes === undefined
            ? 'The dump failed, and nothing of it was stored.'
            : await findSaveProblem(folder, file);
        const isCut = refused === undefined ? '' : ' The dump is not complete.';
        if (reason === undefined) {
          return { ...common, action: 'create', reason: `To ${file}.${isCut}` };
        }
        return { ...common, action: 'cannot', code: 'notSaved', reason };
      }
      const problem = findLoadProblem(dump, refused, tasks?.of(dump.service, source));
      if (problem !== undefined) return { ...common, action: 'cannot', ...problem };
      return {
        ...common,
        action: 'update',
        destructive: true,
        code: OWN_LOAD,
        reason: `A task of service ${dump.service} runs "${dump.load ?? ''}", which reads the dump.`,
      };
    }),
  );
  const loads = selectedDumps.flatMap((dump) => {
    const task = tasks?.of(dump.service, source);
    const isActive = changes.some((change) => change.id === dump.id && isActiveChange(change));
    const isAnswered = Boolean(choices.answers?.[loadAnswerKey(dump)]);
    return task && isActive ? { dump, task, isAnswered } : [];
  });
  const owners = new Set(loads.map(({ task }) => task.owner));
  // A dump is not compared with existing data, so there are no conflicts.
  const common = { changes, conflictPolicies: [] };
  if (folder !== undefined) return { ...common, items: [], safety: { parts: ['definitions'] } };
  return {
    ...common,
    data: {
      // Another command may write to another database than the one that the safety backup dumps.
      places: loads.map(({ dump, task, isAnswered }) =>
        loadedPlace(dump, task, source, !isAnswered),
      ),
      users: [],
      records: tasks?.records ?? [],
      hasSecretChoices: loads.some(({ isAnswered }) => isAnswered),
    },
    items: [
      info(
        'swarm.dumpLoad',
        'The command decides what happens to existing data',
        'For example, psql adds to a database, and fails for tables that exist.',
        {
          questions: [
            {
              answer: DUMP_FOLDER_ANSWER,
              title: 'Write to this folder, and load nothing',
              value: tmpdir(),
              action: 'Write to Folder',
            },
            ...selectedDumps.map((dump) => ({
              answer: loadAnswerKey(dump),
              title: `Command that reads the dump ${dump.service}/${dump.name} from its standard input`,
              ...defined({ value: dump.load }),
              action: 'Use This Command',
            })),
          ],
        },
      ),
    ],
    safety: {
      // The server keeps running, so only its dump is sure to be consistent.
      parts: ['definitions', 'volumes', 'dumps'],
      only: [...owners].map(({ kind, name }) => ({ kind, name })),
    },
  };
}

/** Loads dumps into running services, one after the other, while the backup is streamed. */
export async function applyDumps(
  swarm: DockerConnections,
  { changes, choices, content, stream, data, replacement, source }: WriteRequest,
  context: RunContext,
): Promise<ChangeResult[]> {
  const targetFolder = choices.answers?.[DUMP_FOLDER_ANSWER] || undefined;
  const tasks = targetFolder === undefined ? await readLiveTasks(swarm, context) : undefined;
  const results = new Map<string, ChangeResult>();
  try {
    await walkBackup({ stream, content, data }, context, {
      content(folder) {
        const dump = source.manifest.dumps?.find((one) => one.folder === folder);
        const change = changes.find(({ id }) => id === dump?.id);
        if (dump === undefined || change === undefined) return undefined;
        if (!isActiveChange(change)) return undefined;
        const expected = source.dumps.get(dump.id);
        const reportResult = (result: ChangeResult) => void results.set(dump.id, result);
        if (tasks === undefined) {
          context.progress({ phase: `Writing ${dump.id}` });
          return saveDump(
            dump.id,
            dumpFile(targetFolder ?? '', dump.service, dump.name),
            expected,
            reportResult,
          );
        }
        context.progress({ phase: `Loading ${dump.id}` });
        const task = tasks.of(dump.service, source);
        if (replacement === undefined)
          throw new Error('Data is written only through a replacement');
        const into = { task, replacement };
        return loadDump(withLoadCommand(dump, choices), into, expected, context, reportResult);
      },
    });
  } catch (error) {
    if (context.signal.aborted || isCancellation(error)) throw cancelledAfter(results.values());
    if (results.size === 0) throw error;
  }
  return changes.filter(isActiveChange).map(
    ({ id }) =>
      results.get(id) ?? {
        id,
        result: 'notReached',
        message: 'The backup could not be read to this dump.',
      },
  );
}

function selectorOf({ id, service, name }: Dump) {
  return { id, kind: DUMP_KIND, name: `${service}/${name}` };
}

/** Returns why a dump can't be loaded. @param refused see `SourceContent` */
function findLoadProblem(
  dump: Dump,
  refused: Refusal | undefined,
  task: LiveTask | undefined,
): Pick<EngineDumpChange, 'code' | 'reason'> | undefined {
  if (refused !== undefined) {
    return {
      code: BLOCKER_CODES.noContent,
      reason: `${refused.code === INCOMPLETE_CODE ? refused.message : refusalText(refused)} An incomplete dump can only be written to a folder.`,
    };
  }
  if (dump.load === undefined) {
    return {
      code: 'noLoadCommand',
      reason: `No command reads it: service ${dump.service} had no label cluster-backup.load. Enter a command, or write the dump to a folder.`,
    };
  }
  if (task !== undefined) return undefined;
  return {
    code: 'notRunning',
    reason: `No task of service ${dump.service} runs on an engine that is reached. Restore or start the service first.`,
  };
}

async function loadDump(
  dump: Dump,
  { task, replacement }: { task: LiveTask | undefined; replacement: Replacement },
  expected: Parameters<typeof assertContentUnchanged>[2],
  { signal, log }: RunContext,
  reportResult: (result: ChangeResult) => void,
): Promise<ContentSink | undefined> {
  const { id, service, load = '' } = dump;
  const fail = (error: unknown) => {
    log.error(`${id}: ${toErrorInfo(error).message}`);
    reportResult({ id, ...failedWrite(error), message: toErrorInfo(error).message });
  };
  if (task?.engine === undefined) {
    fail(new Error(`No task of service ${service} is running any more.`));
    return undefined;
  }
  const input = new PassThrough({ highWaterMark: 1 << 20 });
  input.on('error', () => undefined);
  const { engine, container } = task;
  const purpose = `load the dump of ${service}`;
  const shell: Shell = (request) => runInContainer(engine, container, { ...request, purpose });
  try {
    if (expected?.bytes === undefined) throw new Error('The backup does not contain this dump.');
    await assertInputArrives(shell, signal);
    const write = await beginOwnLoad(replacement, dumpId(task.owner.name, dump.name));
    const running = await shell({
      command: withCountedInput(expected.bytes, userCommand(load)),
      signal,
      input,
    });
    // The output must be read, or the command would block.
    const printed = running.output.resume();
    const outputEnded = new Promise<void>((resolve, reject) => {
      printed.once('end', resolve);
      printed.once('error', reject);
    });
    outputEnded.catch(() => undefined);
    return {
      async write(chunk) {
        if (input.destroyed || input.write(Buffer.from(chunk))) return;
        await untilWritable(input);
      },
      async end(summary) {
        try {
          assertContentUnchanged(id, summary, expected);
          input.end();
          await outputEnded;
          const { code, errors } = await running.end();
          if (code !== 0) {
            throw new Error(`"${load}" ended with exit code ${code}. ${errors}`.trim());
          }
          await write.complete();
          // Some programs continue after an error, and exit with 0.
          const stderrText = errors === '' ? '' : ` The command reported: ${errors}`;
          reportResult({
            id,
            result: 'done',
            message: `Loaded into service ${service}.${stderrText}`,
          });
        } catch (error) {
          fail(error);
        }
      },
      abort(error) {
        input.destroy(error);
        fail(error);
        return Promise.resolve();
      },
    };
  } catch (error) {
    if (signal.aborted) throw error;
    fail(error);
    return undefined;
  }
}

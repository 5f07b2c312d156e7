import { coreErrors, messageOf, rewordError } from '../../../core/errors';
import type { ChangeResult } from '../../../core/model/model';
import type { PlannedChange } from '../../../core/model/plan';
import type {
  ItemisedRequest,
  PlaceAccess,
  PlaceWrite,
  RunContext,
  WriteAccess,
} from '../../../core/ports';
import { isActiveChange } from '../../../core/model/restoreChoices';
import { defined } from '../../../core/util/defined';
import type { UpsunConnections } from '../api/connections';
import { contentAt, variableId } from '../archive/layout';
import { ExportCursor } from '../archive/reader';
import { ensureEnvironmentReady } from '../environments/activate';
import { markId } from '../export/records';
import { surveyEnvironment } from '../export/survey';
import { loadContent } from './loadContent';
import { sparedMounts } from './nestedMounts';
import { withPlatformBackup } from './platformBackup';
import { targetOf } from './targets';
import { writeVariable } from './variableChanges';

/** The plan has said that the data is replaced, and that the apps keep running. */
const IN_USE: PlaceAccess = {
  look: () => Promise.resolve('hasData'),
  runningUsers: () => Promise.resolve([]),
};

/** Writes the databases, the mounts and then the variables. The first failure ends it. */
export async function applyExportChanges(
  upsun: UpsunConnections,
  {
    open,
    changes,
    choices,
    replacement,
    content: report,
  }: ItemisedRequest & WriteAccess & { changes: readonly PlannedChange[] },
  context: RunContext,
): Promise<ChangeResult[]> {
  const active = changes.filter(isActiveChange).map(({ id }) => id);
  const results = changes
    .filter((change) => change.chosen && !isActiveChange(change))
    .map(({ id }): ChangeResult => ({ id, result: 'left' }));
  const cursor = new ExportCursor(await open('verified'), active);
  const head = await cursor.head();
  const environment = await ensureEnvironmentReady(
    await upsun.api(),
    choices.answers?.['target'] ?? '',
    undefined,
    context,
  );
  const survey = await surveyEnvironment(upsun, environment, context);
  const record = async (ids: readonly string[], writing: Promise<void>, message?: string) => {
    await writing.catch((error: unknown) => {
      const failed = ids.map((id): ChangeResult => ({
        id,
        result: 'failed',
        message: messageOf(error),
      }));
      throw rewordError(error, () => ({ changes: [...results, ...failed] }));
    });
    for (const id of ids) results.push({ id, result: 'done', ...defined({ message }) });
  };

  const writeData = async () => {
    const writes: (PlaceWrite | undefined)[] = [];
    for (const content of head.contents) {
      const ids = active.filter((id) => contentAt(head, id) === content);
      if (ids.length === 0) continue;
      const target = targetOf(content, head, survey, choices);
      if (target === undefined)
        throw coreErrors.planChanged({
          message: `${environment.id} no longer has a database or mount for ${content.id}.`,
          changes: results,
        });
      const paths = ids
        .filter((id) => id !== content.id)
        .map((id) => id.slice(content.id.length + 1));
      const linkedContents = changes.flatMap((change) =>
        ids.includes(change.id) && 'linkedContents' in change ? change.linkedContents : [],
      );
      const spared = sparedMounts(content, changes, { head, survey, choices });
      const write = await replacement?.begin(markId(target.id, environment), IN_USE);
      writes.push(write);
      await record(
        ids,
        loadContent(
          survey,
          { content, target, paths, linkedContents, spared, onUnchanged: () => write?.revert() },
          { bytes: cursor.nextContent(), report },
          context,
        ),
        paths.length === 0 ? 'It has the data of the export' : undefined,
      );
    }
    // Only the end of the stream proves that these were the bytes of the plan.
    await cursor.finish();
    for (const write of writes) await write?.complete();
    await replacement?.settle();
  };
  await withPlatformBackup(upsun, survey, { changes, choices }, writeData, context);
  for (const variable of head.variables) {
    const id = variableId(variable);
    if (active.includes(id)) await record([id], writeVariable(variable, survey, context));
  }
  return results;
}

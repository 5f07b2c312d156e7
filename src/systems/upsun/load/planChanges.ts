import type { PlanLine, PlannedChange } from '../../../core/model/plan';
import { applicableLines, blocker, warning } from '../../../core/model/planLines';
import type { ItemisedPlan, ItemisedRequest, RunContext } from '../../../core/ports';
import {
  isActiveChange,
  selectorOfId,
  selectorPath,
  withAnswer,
  REPLACE_BY_DEFAULT,
} from '../../../core/model/restoreChoices';
import { truncatedListText } from '../../../text/figures';
import { isWithin } from '../../../core/util/posixPaths';
import type { Environment } from '../api/apiSchemas';
import type { UpsunConnections } from '../api/connections';
import type { ExportHead } from '../archive/layout';
import { readHead } from '../archive/reader';
import { listRecords } from '../export/records';
import { surveyEnvironment } from '../export/survey';
import { applyExportChanges } from './applyChanges';
import { sparedLine, sparedMounts } from './nestedMounts';
import { planContent, type ContentPlan } from './planData';
import { targetEnvironment } from './targetEnvironment';
import { planVariable, variableLines } from './variableChanges';

/** Plans the restore of an export. Its choices name the target, so that finishing it later writes to the same one. */
export async function planExportRestore(
  upsun: UpsunConnections,
  request: ItemisedRequest,
  context: RunContext,
): Promise<ItemisedPlan> {
  const api = await upsun.api();
  const head = await readHead(request.open);
  const answer = request.choices.answers?.['target'];
  const { environment, line: targetLine } = await targetEnvironment(upsun, head, answer, context);
  if (environment === undefined) return { items: [targetLine], changes: [] };
  const { id } = environment;
  const planning = {
    ...request,
    head,
    survey: await surveyEnvironment(upsun, environment, context),
  };
  const contents: ContentPlan[] = [];
  for (const content of head.contents) contents.push(await planContent(content, planning, context));
  const variables = head.variables.map((variable) => planVariable(variable, planning));
  const changes = [...contents.flatMap((plan) => plan.changes), ...variables];
  const places = contents.flatMap(({ place }) => place ?? []);
  const twice = places.find((place, at) => places.findIndex((other) => other.id === place.id) < at);
  const choices = withAnswer(request.choices, 'target', id);
  const written = variables.filter(isActiveChange);
  const saved = [
    ...places.flatMap(({ savedAs }) => savedAs ?? []),
    ...written.map((change) => change.id),
  ];
  return {
    items: applicableLines(
      places.length > 0 &&
        warning(
          'upsun.keepsRunning',
          `The apps of ${id} keep running while their data is replaced`,
          "The platform can't stop them. They may show errors, and what they write meanwhile may be lost. Turn on their maintenance mode first.",
          { prominent: true },
        ),
      targetLine,
      places.length > 0 && commitLine(head, environment),
      // Several databases can need the same answer.
      ...new Map(contents.flatMap(({ items }) => items).map((line) => [line.title, line])).values(),
      ...head.contents.flatMap((content) =>
        sparedMounts(content, changes, planning).map((mount) => sparedLine(mount, content)),
      ),
      twice &&
        blocker(
          'upsun.samePlace',
          `Two objects would be restored into ${twice.id}`,
          'Leave one out, or select another database or mount for it.',
        ),
      unknownPathsLine(request, changes),
      ...variableLines(variables, planning.survey, request.safetyBackup, request.choices.accept),
    ),
    changes,
    choices,
    conflictPolicies: REPLACE_BY_DEFAULT,
    safety: { only: saved.map(selectorOfId) },
    safetyOn: id,
    data: { places, users: [], records: await listRecords(api, context.signal) },
    clusterId: api.projectId,
    apply: ({ replacement }, applying) =>
      applyExportChanges(upsun, { ...request, choices, changes, replacement }, applying),
  };
}

function commitLine(
  { commit }: ExportHead,
  { id, head_commit: deployed }: Environment,
): PlanLine | undefined {
  if (commit === undefined || commit === deployed) return undefined;
  return warning(
    'upsun.otherCommit',
    `Environment ${id} runs commit ${deployed?.slice(0, 12) ?? '(not known)'}, but the export was made with ${commit.slice(0, 12)}`,
    'The restore does not change the code. If the code needs other tables, push the earlier commit, or run your migrations afterwards.',
  );
}

function unknownPathsLine(
  { choices }: ItemisedRequest,
  changes: readonly PlannedChange[],
): PlanLine | undefined {
  const isKnown = (path: string) =>
    changes.some(({ id, chosen }) => isWithin(id, path) || (chosen && isWithin(path, id)));
  const unknown = choices.only?.map(selectorPath).filter((path) => !isKnown(path)) ?? [];
  if (unknown.length === 0) return undefined;
  return blocker(
    'upsun.notInExport',
    `${truncatedListText(unknown)} can't be restored from this export`,
    'Select a dump, a table, a mount, a file or a variable.',
  );
}

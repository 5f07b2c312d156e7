import type { ListedQuestion, PlanLine, PlannedChange } from '../../../../core/model/plan';
import { applicableLines, blocker, info, warning } from '../../../../core/model/planLines';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { listText, truncatedListText } from '../../../../text/figures';
import type { Definition } from '../../archive/layout';
import {
  fillsMemory,
  hadFinished,
  isKeptStopped,
  isNamed,
  KEEP_STOPPED,
  namesToKeepStopped,
  RUN_FINISHED,
} from '../../changes/idlePrograms';
import { answeredYes, type Planning } from '../../changes/model';
import { isRehearsal } from '../../changes/rehearsal';
import { isAwaitedBy, keepsRunning } from '../../compose/projects/dependsOn';

const MAX_NAMES = 5;

const RUN_QUESTION: ListedQuestion = {
  answer: RUN_FINISHED,
  title: 'Run what had finished again',
  options: [
    { value: 'yes', label: 'Yes' },
    { value: 'no', label: 'No' },
  ],
};

const namesText = (programs: readonly Definition[]) =>
  truncatedListText(
    programs.map(({ name }) => name),
    MAX_NAMES,
  );

function programsOf(changes: readonly PlannedChange[], { source }: Planning): Definition[] {
  const ids = new Set(changes.flatMap(({ id, chosen }) => (chosen ? id : [])));
  return source.definitions.filter(
    ({ id, kind }) => (kind === 'service' || kind === 'container') && ids.has(id),
  );
}

/** Says what had finished, and asks whether it should run again. */
export function finishedNotices(changes: readonly PlannedChange[], planning: Planning): PlanLine[] {
  if (isRehearsal(planning.choices) || !changes.some(isActiveChange)) return [];
  const chosen = programsOf(changes, planning);
  const written = programsOf(changes.filter(isActiveChange), planning);
  const { choices, source } = planning;
  const running = source.definitions.filter(keepsRunning);
  const stateOf = (program: Definition) =>
    program.kind === 'container'
      ? isAwaitedBy(program, running) && !fillsMemory(program, source)
      : hadFinished(program, planning.findLive('service', program.name));
  const mayRun = (program: Definition) => !isKeptStopped(program, choices);
  const finished = chosen.filter((program) => mayRun(program) && stateOf(program) === true);
  const unknown = written.filter((program) => mayRun(program) && stateOf(program) === undefined);
  const all = [...finished, ...unknown];
  const questions = [RUN_QUESTION];
  if (all.length === 0) return [];
  if (answeredYes(choices, RUN_FINISHED)) {
    const detail = 'They can change the restored data.';
    return [warning('swarm.runsAgain', `Run again: ${namesText(all)}`, detail, { questions })];
  }
  return applicableLines(
    finished.length > 0 &&
      info('swarm.finished', `Finished, and not run again: ${namesText(finished)}`, undefined, {
        questions,
      }),
    unknown.length > 0 &&
      warning(
        'swarm.finishedUnknown',
        `Not started: ${namesText(unknown)}`,
        'The backup does not say whether these services had finished, and Docker never restarts them.',
        { questions, isLack: choices.answers?.[RUN_FINISHED] === undefined },
      ),
  );
}

/** Says what the user keeps stopped, and offers that for a clone. */
export function keptStoppedNotices(
  changes: readonly PlannedChange[],
  planning: Planning,
): PlanLine[] {
  const { choices, source, target } = planning;
  if (isRehearsal(choices)) return [];
  const chosen = programsOf(changes, planning);
  const question: ListedQuestion = {
    answer: KEEP_STOPPED,
    title: 'Names to keep stopped, or "yes" for all',
  };
  const more = { questions: [question] };
  const names = namesToKeepStopped(choices);
  // A misspelled name would start what the user wants to keep stopped.
  const unknown =
    names === 'all' ? [] : names.filter((name) => !chosen.some((found) => isNamed(found, name)));
  if (unknown.length > 0) {
    const title = `No selected service or container has the name ${listText(unknown)}`;
    const detail = `Use these names: ${listText(chosen.map(({ name }) => name))}.`;
    return [blocker('swarm.unknownProgram', title, detail, more)];
  }
  const stopped = chosen.filter((program) => isKeptStopped(program, choices));
  if (stopped.length > 0)
    return [info('swarm.keptStopped', `Kept stopped: ${namesText(stopped)}`, undefined, more)];
  const isRenamed = Object.keys(choices.rename ?? {}).length > 0;
  const isClone = isRenamed || source.manifest.swarm?.id !== target.swarmId;
  const starting = programsOf(changes.filter(isActiveChange), planning).filter(
    (program) => program.kind === 'service' && hadFinished(program, undefined) === false,
  );
  return applicableLines(
    isClone &&
      starting.length > 0 &&
      info(
        'swarm.cloneStarts',
        `Started with the settings of the backup: ${namesText(starting)}`,
        'In a clone, keep stopped what sends mail or reaches production.',
        more,
      ),
  );
}

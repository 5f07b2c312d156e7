import { perCaller } from '../../../../core/advice';
import type { PlanLine, PlannedChange, ListedQuestion } from '../../../../core/model/plan';
import { warning } from '../../../../core/model/planLines';
import { shellWord } from '../../../../text/escape';
import { BLOCKER_CODES, type Planning } from '../../changes/model';
import { placeService } from './placement';

/** Offers one node for all volumes of a blocked service, because Docker can't place single replicas. */
export function splitDataNotices(
  changes: readonly PlannedChange[],
  planning: Planning,
): PlanLine[] {
  const chosen = new Map(
    changes.filter((change) => change.chosen).map((change) => [change.id, change]),
  );
  const definitions = planning.source.definitions.filter(({ id }) => chosen.has(id));
  return definitions.flatMap((service) => {
    const { action, code } = chosen.get(service.id) ?? {};
    if (action !== 'cannot' || code !== BLOCKER_CODES.volumeSplit) return [];
    const { places = [], node } = placeService(service, planning).gathering ?? {};
    if (node === undefined) return [];
    const own = [service.id, ...places.map(({ saved }) => saved.id)];
    const elsewhere = places.filter((place) => place.node !== node);
    const replaced = new Set(elsewhere.map(({ saved }) => saved.node ?? ''));
    // A replacement gets all that is restored of a node.
    const movesOthers = definitions.some(
      (other) =>
        !own.includes(other.id) && (other.kind === 'service' || replaced.has(other.node ?? '')),
    );
    const questions = [...replaced].map((name): ListedQuestion => ({
      answer: `node:${name}`,
      title: `Node for the data of ${name}`,
      options: [{ value: node.name, label: node.name }],
      value: node.name,
      isDefault: true,
      action: `Restore to ${node.name}`,
    }));
    const words = [
      ...(movesOthers ? own.flatMap((id) => ['--only', id]) : []),
      ...questions.flatMap(({ answer }) => ['--answer', `${answer}=${node.name}`]),
    ];
    const inEditor = movesOthers ? ' First select only this service and its data.' : '';
    const rest = movesOthers ? ' Restore the other objects separately.' : '';
    return warning(
      'swarm.dataSplit',
      `The service ${service.name} needs its data on one node`,
      perCaller(
        `Restore it to ${node.name} with "${words.map(shellWord).join(' ')}".${rest}`,
        `Restore it to ${node.name}.${inEditor}${rest}`,
      ),
      movesOthers ? {} : { questions },
    );
  });
}

import type { LiveLoadChange, Stops, UndoChange } from '../../../src/core/model/changeTypes';
import type { RestorePlan } from '../../../src/core/model/plan';
import type { Shown } from './watch';

/** The members that the JSON of a restore and of an undo have in common. */
export type PrintedPlan = Pick<RestorePlan, 'items' | 'safetyBackup' | 'differingPaths'> & {
  changes?: Partial<UndoChange & Stops & Pick<LiveLoadChange, 'targetId'>>[];
};

/** Recorders list a running program under this path. So a plan that stops a program permits no change of its definition. */
export const processPath = (name: string): string => `process/${name}`;

export function shownBy({ changes = [], items, differingPaths, safetyBackup }: PrintedPlan): Shown {
  const written = changes.filter(
    ({ chosen, action = '' }) => chosen && ['create', 'update', 'delete'].includes(action),
  );
  const objects = written.flatMap(({ id, path, targetId, affects = [], deletes = [] }) => [
    targetId ?? path ?? id ?? '',
    ...affects,
    ...deletes,
  ]);
  const programs = [
    ...written.flatMap(({ stops = [], stopsContainers = [], restarts = [] }) => [
      ...stops,
      ...stopsContainers,
      ...restarts,
    ]),
    ...items.flatMap(({ stops = [] }) => stops),
    ...objects.map((path) => path.replace(/^(service|container\/[^/]+)\//, '')),
  ];
  const replaced = changes.length === 0 ? Object.values(differingPaths ?? {}).flat() : [];
  return {
    changes: [...objects, ...replaced, ...programs.map(processPath)],
    additions: safetyBackup ? ['backup/prod', 'copy/prod'] : [],
  };
}

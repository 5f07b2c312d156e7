import { posix } from 'node:path';
import type { Definition } from '../../archive/layout';
import { containerLabels } from '../../objects/containers/order';
import { nodePathKey } from '../files/decideFile';
import type { Planning } from '../../changes/model';
import { liveContainers, savedContainers } from './selection';
import { type ComposeCall, composeCallOf } from '../../objects/containers/composeCall';

/** Lists the Compose files that the projects of these containers have now, and did not use in the backup. */
export function laterComposeFiles(chosen: readonly Definition[], planning: Planning): string[] {
  const projects = new Map(chosen.map((one) => [[one.node, one.stack].join('/'), one]));
  return [...projects.values()].flatMap(({ node: from = '', stack }) => {
    const node = planning.nodeFor(from)?.name ?? '';
    const callsOf = (containers: readonly Definition[]) =>
      containers.flatMap((one) =>
        one.stack === stack ? (composeCallOf(containerLabels(one.value)) ?? []) : [],
      );
    const saved = callsOf(savedContainers(planning, node));
    // A project that is restored to another folder leaves its files behind.
    const live = callsOf(liveContainers(planning, node)).filter(({ folder }) =>
      saved.some((one) => one.folder === folder),
    );
    const used = saved.flatMap(filesOf);
    const overrides = used.flatMap(
      (path) => planning.facts.files?.get(nodePathKey(node, path))?.overrides ?? [],
    );
    return [...live.flatMap(filesOf), ...overrides].filter((path) => !used.includes(path));
  });
}

function filesOf({ folder, composeFiles }: ComposeCall): string[] {
  return composeFiles.map((file) => posix.resolve('/', folder, file));
}

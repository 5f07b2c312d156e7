import { definitionId, type Definition } from '../../archive/layout';
import { containerFacts } from '../../objects/containers/facts';
import { requiredContainers } from '../../objects/containers/order';
import { withTargetNames, type NameMapping } from '../../objects/containers/references';
import type { Planning } from '../../changes/model';
import { isContainerRunning } from '../../objects/containers/createRequest';
import { SECOND_WRITER } from './changeKinds';
import { dataOverlaps, isPartOf, mountedDataOf, type MountedData } from '../../changes/mountedData';
import { liveContainers, makesWay, savedContainers } from './selection';
import { isAwaitedBy, keepsRunning } from './dependsOn';

/**
 * Returns why a restored container must not start: it would write to the same data as a running one. Containers that
 * shared their data in the backup do so again.
 *
 * @param target its name on the target
 */
export function secondWriterReason(
  container: Definition,
  target: string,
  naming: NameMapping,
  planning: Planning,
): string | undefined {
  const { source } = planning;
  const runs = keepsRunning(container) || isAwaitedBy(container, source.definitions);
  if (!runs) return undefined;
  const names = source.names.container ?? new Map<string, string>();
  const node = planning.nodeFor(container.node ?? '')?.name;
  const saved = savedContainers(planning, node);
  const unstarted = requiredContainers(container, saved, names).find(
    ({ id }) => planning.changeOf(id)?.code === SECOND_WRITER,
  );
  if (unstarted !== undefined) {
    return `It is not started, because it needs ${naming.container(unstarted.name)}.`;
  }
  const restored = { ...container, value: withTargetNames(container, names, naming) };
  const isRenamed = target !== container.name;
  const lives = liveContainers(planning, node);
  const writtenBy = (one: Definition | undefined, all = planning.target.definitions) =>
    one === undefined ? [] : mountedDataOf(one, all).filter(({ readOnly }) => !readOnly);
  const predecessor = lives.find((one) => one.name === target && isContainerRunning(one.value));
  const volumes = source.definitions.flatMap((one) => {
    if (one.kind !== 'volume') return [];
    const name = naming.volume(one.name);
    return { ...one, name, id: definitionId('volume', name, one.node) };
  });
  for (const data of writtenBy(restored, volumes)) {
    if (writtenBy(predecessor).some((one) => isPartOf(data, one))) continue;
    const writer = lives.find((live) => {
      if (live.name === target || makesWay(live, planning)) return false;
      const partner = isRenamed ? undefined : saved.find(({ name }) => name === live.name);
      if (writtenBy(partner, source.definitions).some((one) => dataOverlaps(one, data)))
        return false;
      // A file manager or backup program with a wide mount is not a rival.
      const isRival = (one: MountedData) =>
        dataOverlaps(one, data) &&
        (one.target === data.target ||
          repositoryOf(live) === repositoryOf(container) ||
          (isRenamed && isPartOf(one, data)));
      return writtenBy(live).some(isRival);
    });
    if (writer !== undefined) return adviceFor(data, writer.name, target);
  }
  return undefined;
}

function repositoryOf({ value }: Definition): string {
  return containerFacts(value).image.replace(/(:[^/@]+)?(@.*)?$/, '');
}

function adviceFor({ volume, path = '' }: MountedData, writer: string, target: string): string {
  const [data, option] =
    volume === undefined
      ? [path, `--answer folder:${path}=NEW`]
      : [`the volume ${volume}`, '--rename for the volume'];
  return `It is not started, because ${writer} writes to ${data}. To give it a copy, restore with ${option}. If both may write there: docker start ${target}`;
}

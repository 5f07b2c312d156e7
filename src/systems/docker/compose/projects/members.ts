import { listAt, textAt } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import { withTargetNames, type ContainerNames } from '../../objects/containers/references';
import type { LiveTarget } from '../../changes/target';
import type { Member } from './conditions';

/** Lists the existing containers as they are now. */
export function liveMembers(
  { target, engines }: LiveTarget,
  names: ContainerNames = new Map(),
): Member[] {
  const containers = target.definitions.filter(({ kind }) => kind === 'container');
  return containers.flatMap((one) => {
    const on = engines.get(one.node ?? '');
    if (on === undefined) return [];
    const value = withTargetNames(withoutInheritedMounts(one, containers), names);
    return { ...one, value, on, mayRun: false, isRenamed: false };
  });
}

/** If such a container is created again, it must get the volumes that the other one has then. */
function withoutInheritedMounts(container: Definition, all: readonly Definition[]): Definition {
  const from = listAt(container.value, 'HostConfig', 'VolumesFrom').map(
    (one) => (typeof one === 'string' ? one.split(':')[0] : undefined) ?? '',
  );
  const keyOf = (mount: unknown) => [textAt(mount, 'Source'), textAt(mount, 'Destination')].join();
  const inherited = all
    .filter(({ name, value }) => from.some((one) => one === name || one === value.Id))
    .flatMap(({ value }) => listAt(value, 'Mounts').map(keyOf));
  const Mounts = listAt(container.value, 'Mounts').filter((one) => !inherited.includes(keyOf(one)));
  return { ...container, value: { ...container.value, Mounts } };
}

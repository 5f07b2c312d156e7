import { callEngine } from '../../engine/callEngine';
import type { DockerEngine } from '../../engine/engine';
import { unlessNotFound } from '../../engine/errors';
import { objectAt, textAt, type JsonObject } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';

const ADDRESS_FIELDS = ['IPv4Address', 'IPv6Address'];

/** Lists a container's networks with its fixed addresses. Where it has none, the engine chooses one at each start. */
export function endpointsOf({ value }: Pick<Definition, 'value'>) {
  return Object.entries(objectAt(value, 'NetworkSettings', 'Networks')).map(
    ([network, endpoint]) => ({
      network,
      fixed: ADDRESS_FIELDS.map((key) => textAt(endpoint, 'IPAMConfig', key) ?? '').filter(Boolean),
    }),
  );
}

/** Says which other container has a fixed address of this one, and what to do. */
export async function takenAddressText(
  container: Pick<Definition, 'name' | 'value'>,
  engine: DockerEngine,
  signal: AbortSignal,
): Promise<string | undefined> {
  for (const { network, fixed } of endpointsOf(container)) {
    if (fixed.length === 0) continue;
    const request = { purpose: `look at the network ${network}`, signal };
    const found = await unlessNotFound(
      callEngine<JsonObject>(engine, (docker) => docker.getNetwork(network).inspect(), request),
    );
    for (const user of Object.values(objectAt(found, 'Containers'))) {
      const holder = textAt(user, 'Name') ?? '';
      const address = fixed.find((one) =>
        ADDRESS_FIELDS.some((key) => textAt(user, key)?.split('/')[0] === one),
      );
      if (address === undefined || holder === container.name) continue;
      return `${holder} has its fixed address ${address}. Run "docker stop ${holder} && docker start ${container.name}", then start ${holder} again.`;
    }
  }
  return undefined;
}

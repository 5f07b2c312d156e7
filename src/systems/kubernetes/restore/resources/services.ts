import {
  deleteKey,
  type JsonObject,
  listAt,
  objectAt,
  pickKeys,
  textAt,
  valueAt,
} from '../../../shared/jsonValues';
import type { Refusal } from '../../cluster/cluster';
import { isInRange } from './addressRanges';
import type { Planning } from '../planning';
import { note, type Step } from '../step';

const IP_FIELDS = ['clusterIP', 'clusterIPs', 'ipFamilies'];
const DEFAULT_PORT_RANGE = [30_000, 32_767];

/** An address or a port that only one Service can have. */
interface Allocation {
  /** As the server names it in an error. */
  field: RegExp;
  /** `address 10.96.0.7`, `node port 30080`. */
  title: string;
  value: string | number;
  /** An existing Service can't get another. */
  isFixed?: boolean;
  /** Takes the existing Service's instead, or lets the server choose. */
  giveUp(live?: JsonObject): void;
}

function allocationsOf(service: JsonObject): Allocation[] {
  const spec = objectAt(service, 'spec');
  const swap = (parent: JsonObject, fields: string[], other: unknown) => {
    for (const field of fields) deleteKey(parent, field);
    Object.assign(parent, pickKeys(objectAt(other), ...fields));
  };
  const all: Allocation[] = [];
  for (const ip of listAt(spec, 'clusterIPs')) {
    if (typeof ip !== 'string' || ip === 'None') continue;
    const giveUp = (live?: JsonObject) => swap(spec, IP_FIELDS, live?.['spec']);
    all.push({
      field: /^spec\.(clusterIP|ipFamilies)/,
      title: `address ${ip}`,
      value: ip,
      isFixed: true,
      giveUp,
    });
  }
  for (const [at, port] of listAt(spec, 'ports').entries()) {
    const number = valueAt(port, 'nodePort');
    if (typeof number !== 'number') continue;
    const isThis = (other: unknown) => textAt(other, 'name') === textAt(port, 'name');
    all.push({
      field: new RegExp(`^spec\\.ports\\[${at}\\]\\.nodePort`),
      title: `node port ${number}`,
      value: number,
      giveUp: (live) =>
        swap(objectAt(port), ['nodePort'], listAt(live, 'spec', 'ports').find(isThis)),
    });
  }
  const health = spec['healthCheckNodePort'];
  if (typeof health === 'number') {
    const giveUp = (live?: JsonObject) => swap(spec, ['healthCheckNodePort'], live?.['spec']);
    all.push({
      field: /healthCheck ?NodePort/i,
      title: `node port ${health}`,
      value: health,
      isFixed: true,
      giveUp,
    });
  }
  return all;
}

/** Keeps addresses and ports where they are free. A dry run notices neither a taken address nor a port out of range. */
export async function adaptServices(steps: readonly Step[], planning: Planning): Promise<void> {
  if (steps[0] === undefined) return;
  const all = await planning.list('services');
  const users = new Map<string | number, string>();
  for (const service of all ?? (await planning.list('services', steps[0].ref.namespace)) ?? []) {
    const { namespace = '', name } = service.metadata;
    for (const { value } of allocationsOf(service)) users.set(value, `${namespace}/${name}`);
  }
  const isUsual = usualPorts([...users.keys()].filter((value) => typeof value === 'number'));
  for (const step of steps) {
    const { wanted, live } = step;
    const own = allocationsOf(live ?? {});
    for (const allocation of allocationsOf(wanted)) {
      const { title, field, value, isFixed } = allocation;
      if (isFixed === true && own.some((one) => one.field.source === field.source)) {
        allocation.giveUp(live);
        continue;
      }
      if (own.some((one) => one.value === value)) continue;
      const user = users.get(value);
      const fits =
        typeof value === 'number'
          ? isUsual(value) || undefined
          : all && (await isInRange(value, step, planning));
      if (user !== undefined || fits === false) {
        const why = user === undefined ? "outside this cluster's range" : `taken by ${user}`;
        allocation.giveUp(live);
        note(step, `Its ${title} is ${why}, so it gets another.`, 'address');
      } else if (all === undefined || fits === undefined) {
        const why = all === undefined ? 'taken' : "outside this cluster's range";
        note(step, `If its ${title} is ${why}, it gets another.`, 'unchecked');
      }
    }
  }
}

/** The API does not show the range of node ports. It is taken for the default until a port in use is outside of that. */
function usualPorts(used: readonly number[]): (port: number) => boolean {
  const within = (ports: readonly number[]) => {
    const first = Math.min(...ports);
    const last = Math.max(...ports);
    return (port: number) => port >= first && port <= last;
  };
  return within(used.every(within(DEFAULT_PORT_RANGE)) ? DEFAULT_PORT_RANGE : used);
}

/** Gives up the address or port that the server has refused. Returns a sentence about it, if there is one. */
export function giveUpRefused(
  { ref, wanted, live }: Step,
  { fields, message }: Refusal,
): string | undefined {
  if (ref.resource !== 'services' || !/allocate|valid range|not configured/.test(message))
    return undefined;
  const own = allocationsOf(live ?? {}).map(({ title }) => title);
  const refused = allocationsOf(wanted).find(
    ({ field, title }) =>
      !own.includes(title) && [...fields, message].some((text) => field.test(text)),
  );
  refused?.giveUp(live);
  return refused && `Its ${refused.title} is not available in this cluster, so it gets another.`;
}

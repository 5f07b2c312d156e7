import {
  deleteKey,
  isObject,
  type Json,
  type JsonObject,
  listAt,
  objectAt,
  sortedBy,
  textAt,
} from '../../shared/jsonValues';

const NANOS_PER_SECOND = 1_000_000_000;
/** The engine's defaults, from swarmkit `api/defaults/service.go`. */
const DEFAULT_UPDATE: JsonObject = {
  Parallelism: 1,
  Delay: 0,
  FailureAction: 'pause',
  Monitor: 5 * NANOS_PER_SECOND,
  MaxFailureRatio: 0,
  Order: 'stop-first',
};
const OMITTED_UPDATE_FIELDS: JsonObject = { ...DEFAULT_UPDATE, Parallelism: 0 };
const DEFAULT_RESTART: JsonObject = {
  Condition: 'any',
  Delay: 5 * NANOS_PER_SECOND,
  MaxAttempts: 0,
  Window: 0,
};
const DEFAULT_STOP_GRACE_NS = 10 * NANOS_PER_SECOND;

const shallowEqual = (a: JsonObject, b: JsonObject): boolean =>
  Object.keys(a).length === Object.keys(b).length &&
  Object.keys(a).every((key) => a[key] === b[key]);

const explicitFields = (value: JsonObject): JsonObject =>
  Object.fromEntries(Object.entries(value).filter(([, item]) => item !== null && item !== ''));

/** Fills in omitted fields, and deletes the key if the result equals the defaults. */
function normalizeSection(
  parent: JsonObject,
  key: string,
  omitted: JsonObject,
  defaults: JsonObject,
): void {
  const value = parent[key];
  if (!isObject(value)) {
    deleteKey(parent, key);
    return;
  }
  const filled = { ...omitted, ...explicitFields(value) };
  if (shallowEqual(filled, defaults)) deleteKey(parent, key);
  else parent[key] = filled;
}

function dropIfDefault(parent: JsonObject, key: string, ...values: Json[]): void {
  if (values.includes(parent[key] ?? null)) deleteKey(parent, key);
}

const sortSet = (parent: JsonObject, key: string, by: (item: Json) => string): void => {
  const list = parent[key];
  if (Array.isArray(list)) parent[key] = sortedBy(list, by);
};
const sortKey = (item: Json): string => (typeof item === 'string' ? item : JSON.stringify(item));

/** Normalizes the spelling of a constraint: `node.role==manager`. */
function normalizeConstraint(item: Json): Json {
  if (typeof item !== 'string') return item;
  const [, key, operator, value] = /^\s*([^=!\s]+)\s*(==|!=)\s*(.*?)\s*$/s.exec(item) ?? [];
  return key === undefined ? item : `${key}${operator ?? ''}${value ?? ''}`;
}

function normalizeMount(item: Json): void {
  if (!isObject(item)) return;
  dropIfDefault(item, 'Consistency', 'default');
  dropIfDefault(objectAt(item, 'BindOptions'), 'Propagation', 'rprivate');
}

function normalizeContainer(spec: JsonObject): void {
  dropIfDefault(spec, 'StopGracePeriod', DEFAULT_STOP_GRACE_NS);
  dropIfDefault(spec, 'Isolation', 'default');
  listAt(spec, 'Mounts').forEach(normalizeMount);
  sortSet(spec, 'Env', (item) => sortKey(item).split('=', 1)[0] ?? '');
  sortSet(spec, 'CapabilityAdd', sortKey);
  sortSet(spec, 'CapabilityDrop', sortKey);
  sortSet(spec, 'Ulimits', (item) => textAt(item, 'Name') ?? '');
  const file = (item: Json): string => textAt(item, 'File', 'Name') ?? '';
  sortSet(spec, 'Secrets', (item) => `${textAt(item, 'SecretName') ?? ''}\0${file(item)}`);
  sortSet(spec, 'Configs', (item) => `${textAt(item, 'ConfigName') ?? ''}\0${file(item)}`);
}

const portSortKey = (item: Json): string =>
  ['Protocol', 'TargetPort', 'PublishedPort', 'PublishMode']
    .map((key) => JSON.stringify(isObject(item) ? (item[key] ?? 0) : 0).padStart(8, '0'))
    .join();

/**
 * Removes defaults from a service's spec and sorts its sets, in place, so that equivalent services are equal whichever
 * tool created them.
 */
export function removeServiceDefaults(spec: JsonObject): void {
  const task = objectAt(spec, 'TaskTemplate');
  delete task.ForceUpdate;
  dropIfDefault(task, 'Runtime', 'container');
  normalizeSection(task, 'RestartPolicy', DEFAULT_RESTART, DEFAULT_RESTART);
  normalizeSection(spec, 'UpdateConfig', OMITTED_UPDATE_FIELDS, DEFAULT_UPDATE);
  normalizeSection(spec, 'RollbackConfig', OMITTED_UPDATE_FIELDS, DEFAULT_UPDATE);
  normalizeContainer(objectAt(task, 'ContainerSpec'));
  const placement = objectAt(task, 'Placement');
  if (Array.isArray(placement.Constraints)) {
    placement.Constraints = placement.Constraints.map(normalizeConstraint);
    sortSet(placement, 'Constraints', sortKey);
  }
  for (const network of listAt(task, 'Networks')) {
    if (isObject(network)) sortSet(network, 'Aliases', sortKey);
  }
  sortSet(task, 'Networks', (item) => textAt(item, 'Target') ?? '');
  const endpoint = objectAt(spec, 'EndpointSpec');
  dropIfDefault(endpoint, 'Mode', 'vip');
  for (const item of listAt(endpoint, 'Ports')) {
    if (!isObject(item)) continue;
    item.Protocol = textAt(item, 'Protocol') ?? 'tcp';
    item.PublishMode = textAt(item, 'PublishMode') ?? 'ingress';
  }
  sortSet(endpoint, 'Ports', portSortKey);
}

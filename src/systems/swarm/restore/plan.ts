import { isCancellation } from '../../../core/errors';
import type { BackupScope, ItemSelector } from '../../../core/model';
import type { Looks, PlannedChange } from '../../../core/plan';
import type { ItemisedAdapter, ItemisedPlan, RunContext } from '../../../core/ports';
import { isActive } from '../../../core/restoreChoices';
import { mapLimited } from '../../../vault/files';
import type { ReachedEngines } from '../../shared/docker/cluster/engines';
import { RunHelpers } from '../../shared/docker/cluster/helperContainers';
import { ownAddresses } from '../../shared/docker/cluster/nodes';
import { imagesSchema } from '../../shared/docker/cluster/wire';
import { unlessNotFound } from '../../shared/docker/engine/errors';
import { readSwarmHead } from '../archive/walkArchive';
import type { SwarmConnections } from '../connections';
import { findFiles, findPaths } from '../containers/applyFile';
import { containerFacts } from '../containers/facts';
import { areDumps, planDumps } from '../dumps/restoreDumps';
import { imageOf } from './decideService';
import { areFiles, planFiles } from './files';
import { planItems } from './items';
import { lostTimeItems } from './lostTimes';
import { lostVolumes } from './lostData';
import type { Facts, PlanInput, Source } from './model';
import { nameVolumes, servicesToName } from './nameVolumes';
import { nodeOf, planObjects } from './planner';
import { sourceOf } from './source';
import { readTarget, type LiveTarget } from './target';
import { unnamedOf } from './unnamed';
import { RestoreJournal, volumeStates } from './volumeState';

const REGISTRY_TIMEOUT = 10;
const AT_ONCE = 4;
/** The image names that are safe in a URL path (distribution/reference). */
const NAME = /^[\w][\w.:/@-]{0,510}$/;

/**
 * Looks for images in the engines' lists, then one by one on every engine (lists lack some spellings of a name), then
 * in their registry. No credentials are sent, so an image that needs them counts as missing.
 */
export async function findImages(
  names: readonly string[],
  reached: ReachedEngines,
  { signal, progress }: Pick<RunContext, 'signal' | 'progress'>,
): Promise<Facts['images']> {
  const found = new Map<string, 'found' | 'missing'>();
  const all = [...new Set(names)];
  const total = all.length;
  const listed = total === 0 ? new Set<string>() : await listedOn(reached, signal);
  for (const name of all) if (listed.has(plainName(name))) found.set(name, 'found');
  const waiting = all.filter((name) => !found.has(name));
  await mapLimited(waiting, AT_ONCE, async (name) => {
    progress({ phase: 'Looking for images', done: found.size, total, unit: 'records' });
    found.set(name, (await isThere(name, reached, signal)) ? 'found' : 'missing');
  });
  return found;
}

/** Normalizes a name as image lists show it: `web` to `web:latest`, and `web:1@sha256:…` to `web@sha256:…`. */
function plainName(name: string): string {
  const [, path = name, tag, digest] = /^(.*?)(:[\w.-]+)?(@.*)?$/.exec(name) ?? [];
  return path + (digest ?? tag ?? ':latest');
}

async function listedOn({ all }: ReachedEngines, signal: AbortSignal): Promise<Set<string>> {
  const lists = await Promise.all(
    all.map(({ engine }) =>
      engine.json('/images/json', { purpose: 'list its images', signal }, imagesSchema),
    ),
  );
  const images = lists.flat();
  return new Set(
    images.flatMap(({ RepoTags, RepoDigests }) => [...(RepoTags ?? []), ...(RepoDigests ?? [])]),
  );
}

async function isThere(
  name: string,
  { main, all }: ReachedEngines,
  signal: AbortSignal,
): Promise<boolean> {
  if (!NAME.test(name)) return false;
  const request = { purpose: 'look for an image', signal };
  for (const { engine } of all) {
    const reply = await unlessNotFound(engine.stream(`/images/${name}/json`, request));
    reply?.body.destroy();
    if (reply !== undefined) return true;
  }
  try {
    const { body } = await main.engine.stream(`/distribution/${name}/json`, {
      purpose: 'ask the registry for an image',
      signal,
      timeout: REGISTRY_TIMEOUT,
    });
    body.destroy();
    return true;
  } catch (error) {
    if (signal.aborted || isCancellation(error)) throw error;
    return false;
  }
}

type Request = Parameters<ItemisedAdapter['planChanges']>[0];

/**
 * Plans a restore, object by object. It changes nothing, except for a temporary container and empty image when a volume
 * is read for comparison.
 *
 * @throws `core.planChanged` if the backup is not the one that was verified; `docker.*`
 */
export async function planChanges(
  swarm: SwarmConnections,
  request: Request,
  context: RunContext,
): Promise<ItemisedPlan> {
  const source = sourceOf(await readSwarmHead(await request.open()), request.content);
  if (areDumps(request.choices.only)) return planDumps(swarm, source, request, context);
  if (areFiles(request.choices.only, source)) return planFiles(swarm, source, request, context);
  context.progress({ phase: 'Reading the cluster' });
  const reached = await swarm.reach(context.signal, context.log);
  const live = await readTarget(reached, context);
  const helpers = new RunHelpers(swarm.journals, 'plan', context.log);
  const journal = new RestoreJournal(swarm.state);
  const planned = planWith(source, live, request, journal, helpers, context);
  const { changes, input, looks } = await planned.finally(() => helpers.close());
  const items = [
    ...planItems(input, changes, await ownAddresses(reached, context)),
    ...lostTimeItems(changes, source.contents),
  ];
  return { items, changes, safety: safetyOf(changes, input), looks };
}

/** Plans in two steps, so that only images and volumes that affect the plan are inspected. */
async function planWith(
  source: Source,
  live: LiveTarget,
  { choices, payloads, open, looks: before }: Request,
  journal: RestoreJournal,
  helpers: RunHelpers,
  context: RunContext,
): Promise<{ changes: PlannedChange[]; input: PlanInput; looks: Looks }> {
  let input: PlanInput = {
    source,
    target: live.target,
    facts: { images: new Map(), contents: new Map() },
    choices,
    payloads,
  };
  const first = nameWith(input, unnamedAsSame(input));
  const comparison = { source, open, live, choices, journal, helpers, looks: before };
  const { states: contents, looks } = await volumeStates(planObjects(first), comparison, context);
  input = nameWith(input, contents);
  const second = planObjects({ ...input, facts: { ...input.facts, contents } });
  const definitions = new Map(source.definitions.map((one) => [one.id, one]));
  const images = second.filter(isActive).flatMap(({ id, kind }) => {
    const definition = definitions.get(id);
    if (definition === undefined) return [];
    if (kind === 'container') return [containerFacts(definition.value).image];
    return (kind === 'service' ? imageOf(definition, input) : undefined) ?? [];
  });
  const stored = new Set(source.manifest.images?.map(({ name }) => name));
  const found = await findImages(images, live.reached, context);
  const loaded = images.filter((name) => found.get(name) === 'missing' && stored.has(name));
  const facts = {
    images: new Map([...found, ...loaded.map((name) => [name, 'stored'] as const)]),
    contents,
    paths: await findPaths(second, input, live, helpers, context),
    files: await findFiles(input, live, helpers, context),
  };
  const whole = { ...input, facts };
  return { changes: planObjects(whole), input: whole, looks };
}

/** Returns the input with names for the unnamed volumes that need one, given these content states. */
function nameWith(input: PlanInput, contents: Facts['contents']): PlanInput {
  if (unnamedOf(input.source).size === 0) return input;
  const changes = planObjects({ ...input, facts: { ...input.facts, contents } });
  return { ...input, source: nameVolumes(input, servicesToName(input, changes)) };
}

/** Unnamed volumes that still exist count as unchanged until they have been compared. */
function unnamedAsSame({ source, target }: PlanInput): Facts['contents'] {
  const ids = [...unnamedOf(source).values()].flat().map(({ id }) => id);
  return new Map(
    ids.flatMap((id) => (target.definitions.some((one) => one.id === id) ? [[id, 'same']] : [])),
  );
}

/**
 * Returns the scope of the safety backup: everything that the restore changes. Definitions are small, and always
 * included.
 */
function safetyOf(changes: readonly PlannedChange[], input: PlanInput): BackupScope {
  const touched = changes.filter((change) => isActive(change) && change.action === 'update');
  const lost = lostVolumes(changes, input.target).map(({ node, name }) => ({
    kind: 'volume',
    name: `${node}/${name}`,
  }));
  const volumes = touched.filter(({ kind }) => kind === 'volume');
  if (volumes.length + lost.length === 0) return { parts: ['definitions'] };
  return {
    parts: ['definitions', 'volumes'],
    only: [...touched.map((change) => scopeOf(change, input)), ...lost],
  };
}

/** Returns the selector of a change's object on the target. */
function scopeOf(change: PlannedChange, input: PlanInput): ItemSelector {
  const { kind, name, id, target } = change;
  if (kind !== 'volume') return { kind, name: target ?? name };
  const definition = input.source.definitions.find((one) => one.id === id);
  const node = nodeOf(definition?.node ?? '', input)?.name ?? '';
  return { kind, name: `${node}/${target ?? name}` };
}

import { createHash } from 'node:crypto';
import { mkdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RunContext } from '../../../core/ports';
import { succeeds } from '../../../core/util/catchErrors';
import { mapConcurrently } from '../../../core/util/concurrent';
import { defined } from '../../../core/util/defined';
import { counted, listText } from '../../../text/figures';
import type { NodeEngine } from '../cluster/engines';
import { compareCodeUnits } from '../../shared/jsonValues';
import { imageId, type Definition } from '../archive/layout';
import { shortImageId } from '../engine/imageNames';
import { askRegistry, type RegistryAnswer } from '../engine/registry';
import {
  findImage,
  inspectImage,
  isPodman,
  usesContainerdStore,
  type EngineImage,
} from './engineImages';
import { recordBuilds, type Copy } from './recordBuilds';
import { buildsOf, tagOf, type Build } from './serviceBuilds';
import { usedImages, type UsedImage } from './usedImages';

const LOOKUP_CONCURRENCY = 4;

/** An image that no registry is known to have. */
export interface LocalImage {
  name: string;
  /** For an image that is saved by its ID: that of containers, or a build that has lost its tag. */
  id?: string;
  /** Differs from `id` after an unchanged build in the containerd store. */
  idOnEngine?: string;
  /** Nodes that have it. */
  nodes: string[];
  bytes: number;
  /** False if a registry that needs a login, or did not respond, may have it. */
  isCertain: boolean;
}

/** An image that is in use, but that neither an engine can export, nor a registry is known to have. */
interface GoneImage {
  name: string;
  loginAdvice?: string | undefined;
}

export interface LocalImages {
  local: LocalImage[];
  gone: GoneImage[];
  /** The names of images that no reached engine has, and whose registry could not be asked. */
  unseen: string[];
  /** What the services with a local tag run, by their IDs. */
  builds: ReadonlyMap<string, Build[]>;
}

interface Search {
  /** By the name of their node. */
  engines: ReadonlyMap<string, NodeEngine>;
  /** The user's state folder. */
  state: string;
  signal: AbortSignal;
}

interface Finding {
  local?: LocalImage | undefined;
  /** The builds that services run, although their tag has moved. */
  untagged?: LocalImage[];
  builds?: LocalImages['builds'];
  gone?: GoneImage;
  unseen?: string;
}

/** Finds the images of services and containers that no registry is known to have. */
export async function findLocalImages(
  definitions: readonly Definition[],
  engines: Search['engines'],
  state: string,
  { signal }: Pick<RunContext, 'signal'>,
): Promise<LocalImages> {
  const search = { engines, state, signal };
  const findings = await mapConcurrently(usedImages(definitions), LOOKUP_CONCURRENCY, (used) =>
    used.runs || used.pinned ? findExact(used, search) : findByName(used.name, definitions, search),
  );
  return {
    local: withDistinctNames(
      findings.flatMap(({ local, untagged = [] }) => (local ? [local, ...untagged] : untagged)),
    ),
    builds: new Map(findings.flatMap(({ builds = [] }) => [...builds])),
    gone: findings.flatMap(({ gone }) => gone ?? []),
    unseen: [...new Set(findings.flatMap(({ unseen }) => unseen ?? []))].sort(),
  };
}

/** For a service without a digest, and for a mount, which get what the name refers to. */
async function findByName(
  name: string,
  definitions: readonly Definition[],
  search: Search,
): Promise<Finding> {
  const copies = await findCopies(search, (on) => inspectImage(on.engine, name, search.signal));
  const services = definitions.filter((definition) => tagOf(definition) === name);
  if (copies.length > 0) return findBuilds(name, services, copies, search);
  const [on] = search.engines.values();
  const { digest, isAbsent } = on ? await askRegistry(on.engine, name, search.signal) : {};
  if (digest !== undefined) return {};
  return isAbsent ? { gone: { name } } : { unseen: name };
}

/** If no registry has a tag, its image is saved, and so are the other builds of it that services run. */
async function findBuilds(
  name: string,
  services: readonly Definition[],
  copies: readonly Copy[],
  search: Search,
): Promise<Finding> {
  const running = new Set(services.flatMap(buildsOf).map(({ Id }) => Id));
  const runs = ({ image }: Copy) => Number(running.has(image.id));
  const inOrder = copies.toSorted((a, b) => runs(b) - runs(a));
  const local = await unlessInRegistry(name, inOrder, [], search);
  if (local === undefined) return {};
  const tagged = inOrder.filter(({ node }) => local.nodes.includes(node));
  const found = await recordBuilds(name, services, tagged, search.engines, search.signal);
  const untagged = [...found.untagged].map(([id, { node, image }]) => ({
    ...local,
    id,
    idOnEngine: image.id,
    nodes: [node],
    bytes: image.bytes,
  }));
  return { local, untagged, builds: found.builds, ...(found.isGone && { gone: { name } }) };
}

/** For a container, and for a service with a digest. If their image is gone, that of their tag is saved instead. */
async function findExact(used: UsedImage, search: Search): Promise<Finding> {
  const { name, digests, runs, pinned = '' } = used;
  const { signal } = search;
  const copies = await findCopies(search, ({ engine }) =>
    runs ? findImage(engine, runs, signal) : inspectImage(engine, pinned, signal),
  );
  const findTag = () => findCopies(search, ({ engine }) => inspectImage(engine, name, signal));
  if (copies.length > 0) {
    const local = await unlessInRegistry(name, copies, digests, search);
    if (local === undefined) return {};
    const { id } = copies.find(({ node }) => node === local.nodes[0])?.image ?? {};
    if (runs) return { local: { ...local, id: runs.id, ...defined({ idOnEngine: id }) } };
    // A service's image is saved by its tag.
    const nodes = (await findTag()).flatMap(({ node, image }) => (image.id === id ? node : []));
    if (nodes.length > 0) return { local: { ...local, nodes } };
  }
  const [on] = search.engines.values();
  const { digest, isAbsent, loginAdvice } = on ? await askForAny(digests, on, search) : {};
  if (digest !== undefined) return {};
  const tagged = await findTag();
  const local = await unlessInRegistry(name, tagged, [], search);
  // A node that is not reached may have pulled a service's image.
  if (!runs && copies.length === 0 && !isAbsent)
    return tagged.length > 0 ? { local } : { unseen: name };
  return { local, gone: { name, loginAdvice } };
}

async function findCopies(
  { engines }: Search,
  inspect: (on: NodeEngine) => Promise<EngineImage | undefined>,
): Promise<Copy[]> {
  const copies: Copy[] = [];
  for (const [node, on] of engines) {
    const image = await inspect(on);
    if (image !== undefined) copies.push({ node, on, image });
  }
  return copies;
}

/**
 * The classic image store records a digest only when an image is pulled or pushed (moby `api/types/image`). The
 * containerd store and Podman give one to every image, so there the registry is asked.
 */
async function unlessInRegistry(
  name: string,
  copies: readonly Copy[],
  digests: readonly string[],
  search: Search,
): Promise<LocalImage | undefined> {
  const local: LocalImage = { name, nodes: [], bytes: 0, isCertain: true };
  for (const { node, on, image } of copies) {
    const names = [...new Set([...image.digests, ...digests])];
    if (names.length > 0 && !usesContainerdStore(on) && !isPodman(on)) continue;
    if ((await askForAny(names, on, search)).digest !== undefined) continue;
    local.nodes.push(node);
    local.bytes = image.bytes;
    local.isCertain &&= names.length === 0;
  }
  return local.nodes.length > 0 ? local : undefined;
}

/** A registry's confirmation is remembered, because Docker Hub counts each question as a pull. */
async function askForAny(
  digests: readonly string[],
  on: NodeEngine,
  { state, signal }: Search,
): Promise<RegistryAnswer> {
  const folder = join(state, 'registry-images');
  let answer: RegistryAnswer = {};
  for (const name of digests) {
    const mark = join(folder, createHash('sha256').update(name).digest('hex'));
    if (await succeeds(stat(mark))) return { digest: name };
    answer = await askRegistry(on.engine, name, signal);
    if (answer.digest === undefined) continue;
    await succeeds(mkdir(folder, { recursive: true }).then(() => writeFile(mark, '')));
    break;
  }
  return answer;
}

/** An image that is saved by its tag has that name. Further images of the tag get their IDs added. */
function withDistinctNames(images: readonly LocalImage[]): LocalImage[] {
  const named = new Map<string, LocalImage>();
  for (const image of images) if (image.id === undefined) named.set(image.name, image);
  for (const image of images) {
    if (image.id === undefined) continue;
    const name = named.has(image.name) ? `${image.name}@${shortImageId(image.id)}` : image.name;
    named.set(name, { ...image, name });
  }
  return [...named.values()].sort((a, b) => compareCodeUnits(a.name, b.name));
}

export interface ImageLack {
  id: string;
  cause: 'imageNotSaved' | 'imageGone';
  problem?: string;
}

/** Lists the images that a backup lacks, for its verdict. @param areWanted whether it has the part `images` */
export function imageLacks({ local, gone }: LocalImages, areWanted: boolean): ImageLack[] {
  const lacks = areWanted
    ? gone.map(({ name, loginAdvice }): ImageLack => {
        return { id: imageId(name), cause: 'imageGone', ...defined({ problem: loginAdvice }) };
      })
    : [...local, ...gone].map(({ name }): ImageLack => ({
        id: imageId(name),
        cause: 'imageNotSaved',
      }));
  return [...new Map(lacks.map((lack) => [lack.id, lack])).values()];
}

/** Names the images that a backup lacks and a restore may not find. */
export function localImageNotes({ local, unseen }: LocalImages, areSaved: boolean): string[] {
  const note = (isCertain: boolean, what: string) => {
    const names = local.flatMap((image) => (image.isCertain === isCertain ? image.name : []));
    if (areSaved || names.length === 0) return [];
    return `${counted(names.length, 'image')} ${what}: ${listText(names)}. To include them, add the part "images".`;
  };
  return [
    note(true, 'in no registry'),
    note(false, 'in no registry, or in one that could not be asked'),
    unseen.length === 0
      ? []
      : `Whether a registry has ${listText(unseen)} is not known: no reached engine has it, and the registry could not be asked.`,
  ].flat();
}

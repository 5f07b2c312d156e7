/* The relay gives root access to its image. So a tag is resolved once, and later runs use that digest. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import * as z from 'zod';
import { messageOf } from '../../../core/errors';
import type { Log } from '../../../core/ports';
import { jsonRecordText, readJsonRecord, writePrivateFile } from '../../../host/fs/jsonRecord';
import { RELAY_IMAGE } from '../config/schema';
import type { DockerEngine } from '../engine/engine';
import { isFound } from '../engine/errors';
import { parseImageName, withTag } from '../engine/imageNames';
import { pullImage } from '../engine/pullImage';
import { askRegistry } from '../engine/registry';

export const IMAGE_ADVICE =
  'Set "relayImage" to an image of Node.js that each node has or can pull.';
const REGISTRY_SECONDS = 20;
const PURPOSE = 'find the image of the relay';

const recordSchema = z.object({ image: z.string() });

export interface ImageChoice {
  /** The field `relayImage`. */
  configured: string | undefined;
  /** Where this cluster's digests are recorded. */
  folder: string;
}

interface Lookup {
  manager: DockerEngine;
  signal: AbortSignal;
  log: Log | undefined;
}

/** Returns the name by which all nodes run the relay, and pulls that image to the manager if it lacks it. */
export async function ensureRelayImage(choice: ImageChoice, lookup: Lookup): Promise<string> {
  const { manager, signal } = lookup;
  const image = await withDigest(choice, lookup);
  if (await isFound(manager.json(`/images/${image}/json`, { purpose: PURPOSE, signal })))
    return image;
  try {
    await pullImage(manager, image, { signal, progress: () => undefined });
    return image;
  } catch (cause) {
    throw new Error(`${messageOf(cause)}. ${IMAGE_ADVICE}`, { cause });
  }
}

/** An image that no registry has keeps its name, and can't change by a pull. */
async function withDigest({ configured, folder }: ImageChoice, lookup: Lookup): Promise<string> {
  const name = configured ?? RELAY_IMAGE;
  if (parseImageName(name).digest !== undefined) return name;
  // The default has one record, whichever tag a later release uses.
  const key = createHash('sha256').update(configured ?? '');
  const path = join(folder, `${key.digest('hex').slice(0, 16)}.json`);
  const recorded = await readJsonRecord(path, recordSchema, 'read the digest of the relay');
  if (recorded !== undefined) return recorded.image;
  const { manager, signal, log } = lookup;
  const { digest, problem = '' } = await askRegistry(manager, name, signal, REGISTRY_SECONDS);
  if (digest === undefined) {
    log?.info(`No registry has reported the digest of ${name}: ${problem}`);
    return name;
  }
  const image = `${withTag(name)}@${digest}`;
  await writePrivateFile(path, jsonRecordText({ image }));
  log?.info(`From now on, the relay runs ${image}.`);
  return image;
}

import { dirname } from 'node:path';
import * as z from 'zod';
import { rename, rm } from '../host/fs/retryingFs';
import { toErrorInfo } from '../core/errors';
import { NEWEST_MANIFEST_VERSION } from '../core/model/formatVersions';
import { liftManifest } from '../core/model/liftManifest';
import { manifestSchema } from '../core/model/manifest';
import type { Manifest } from '../core/model/model';
import type { BackupFolderProblem } from '../core/ports';
import { backupFolderErrors } from '../host/fs/errors';
import { syncFolder, writeNewFile, type StepHook } from '../host/fs/files';
import { isPlainName, MANIFEST_SUFFIX, TEMP_SUFFIX } from './names';
import { newOwner } from '../host/locks/processOwner';

export type { BackupFolderProblem } from '../core/ports';

export type Json = Record<string, unknown>;

/** A parsed manifest, and its raw JSON with any fields that this version does not know. */
export interface StoredManifest {
  manifest: Manifest;
  raw: Json;
}

/** Compiling the parser halves its time, but takes as long as that saves for this many manifests. */
const COMPILE_FROM = 500;

let compiledSchema: typeof manifestSchema | undefined;
let expectedCount = 0;

/** Prepares `parseManifest` for this many more calls. */
export function expectManifests(count: number): void {
  expectedCount += count;
  if (expectedCount >= COMPILE_FROM) compiledSchema ??= z.compile(manifestSchema);
}

/**
 * Parses the manifest of any release. Returns a problem unless it is valid and belongs to exactly this file. @param cluster the name of
 * the folder that contains it
 */
export function parseManifest(
  path: string,
  text: string,
  cluster: string,
  file: string,
): StoredManifest | BackupFolderProblem {
  const damaged = (reason: string, cause?: unknown) =>
    backupFolderProblem(
      path,
      backupFolderErrors.damagedManifest({ message: `The manifest ${path} ${reason}.`, cause }),
    );
  let raw: unknown;
  try {
    raw = JSON.parse(text);
  } catch (cause) {
    return damaged('is not JSON', cause);
  }
  if (!isObject(raw)) return damaged('is not a JSON object');
  if (typeof raw['version'] === 'number' && raw['version'] > NEWEST_MANIFEST_VERSION) {
    const message = `The manifest ${path} has version ${raw['version']}, but this program reads up to version ${NEWEST_MANIFEST_VERSION}.`;
    return backupFolderProblem(path, backupFolderErrors.newerManifest({ message }));
  }
  const parsed = (compiledSchema ?? manifestSchema).safeParse(raw);
  if (!parsed.success) {
    const issue = parsed.error.issues[0];
    return damaged(`is not valid: ${issue?.path.join('.') ?? ''}: ${issue?.message ?? ''}`);
  }
  const manifest = liftManifest(parsed.data);
  if (manifest.file !== file || !isPlainName(manifest.file)) {
    return damaged(`is next to "${file}", but belongs to another file`);
  }
  // The folder's name wins, because a renamed cluster's folder is renamed too.
  manifest.cluster = cluster;
  return { manifest, raw };
}

/** Describes why a manifest can't be used. */
export function backupFolderProblem(path: string, error: unknown): BackupFolderProblem {
  return { path, error: toErrorInfo(error) };
}

/** A manifest that is synced under a temporary name. One rename makes it valid. */
export interface PreparedManifest {
  commit(): Promise<void>;
  discard(): Promise<void>;
}

/**
 * Writes a manifest under a temporary name, so that only a rename is left to do.
 *
 * @param file path of the backup's file
 * @param raw the whole JSON object
 */
export async function prepareManifest(
  file: string,
  raw: Json,
  step: StepHook,
): Promise<PreparedManifest> {
  const temp = `${file}${MANIFEST_SUFFIX}.${newOwner().token}${TEMP_SUFFIX}`;
  await step('manifest:temp');
  await writeNewFile(temp, `${JSON.stringify(raw, undefined, 2)}\n`);
  return {
    commit: async () => {
      await step('manifest:rename');
      await rename(temp, file + MANIFEST_SUFFIX);
      await step('manifest:sync');
      await syncFolder(dirname(file));
    },
    discard: () => rm(temp, { force: true }),
  };
}

/** Replaces the manifest in one step: a crash leaves the old one or the new one. */
export async function replaceManifest(file: string, raw: Json, step: StepHook): Promise<void> {
  const prepared = await prepareManifest(file, raw, step);
  try {
    await prepared.commit();
  } catch (error) {
    await prepared.discard().catch(() => undefined);
    throw error;
  }
}

/**
 * Returns the new manifest, with all fields of the old file that this version does not know.
 *
 * @param raw the old file
 * @param before the fields that this version read from it
 * @param after the fields to write
 */
export function keepUnknownFields(raw: Json, before: Json, after: Json): Json {
  const merged: Json = {};
  for (const key of new Set([...Object.keys(raw), ...Object.keys(after)])) {
    const old = raw[key];
    const known = before[key];
    const next = after[key];
    if (isObject(old) && isObject(known) && isObject(next)) {
      merged[key] = keepUnknownFields(old, known, next);
    } else if (next !== undefined) merged[key] = next;
    else if (!(key in before)) merged[key] = old;
  }
  return merged;
}

function isObject(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

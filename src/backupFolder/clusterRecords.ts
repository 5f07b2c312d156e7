import { join } from 'node:path';
import * as z from 'zod';
import { renamesSchema } from '../core/backups/renamesSchema';
import { CONFIGURATION_FILE } from '../core/config/storedEntry';
import type {
  ClusterRename,
  ClusterTakeover,
  MovedPlace,
  OtherClusterRecord,
} from '../core/ports/folderRecords';
import { machineIdentitySchema } from '../core/model/machineIdentity';
import { fullNameOf, isRenamedMachine } from '../core/model/machineNames';
import { thisMachine } from '../host/environment/thisMachine';
import { unlessMissing } from '../host/fs/errors';
import { rm } from '../host/fs/retryingFs';
import { readSmallText } from '../host/fs/smallFile';
import { parseJson } from '../core/util/parseJson';
import { readJsonRecord, tryReadJsonRecord, jsonRecordText } from '../host/fs/jsonRecord';
import {
  CONTINUES_FILE,
  MOVED_FILE,
  OTHER_CLUSTER_FILE,
  RENAMES_FILE,
  TAKEOVER_FILE,
} from './names';
import { makeClusterFolder } from './writer';
import { saveRecord } from './replaceFile';

const takeoverSchema = z.object({
  awaitsRestore: z.boolean(),
  isTest: z.boolean().optional(),
  refilledFrom: z.array(z.string()).optional(),
  restored: z.string().optional(),
  at: z.iso.datetime().optional(),
  renames: renamesSchema.optional(),
});

const continuedSchema = z.object({
  by: z.string(),
  machine: machineIdentitySchema.optional(),
  writers: z.array(z.string()),
});

const movedSchema = z.array(z.object({ from: z.string(), to: z.string(), at: z.iso.datetime() }));
/** As many as a manifest's inventory has. */
const MAX_MOVED = 1500;

const otherClusterSchema = z.object({
  confirmed: z.iso.datetime().optional(),
  unconfirmed: z.object({ id: z.string(), created: z.string(), location: z.string() }).optional(),
});

const READING = 'Reading the file';
const readText = (path: string) => unlessMissing(readSmallText(path), READING, path);

/** Returns the encrypted configuration in a cluster's folder. */
export function readConfiguration(folder: string): Promise<string | undefined> {
  return readText(join(folder, CONFIGURATION_FILE));
}

/** @param text undefined deletes the file */
export function writeConfiguration(folder: string, text: string | undefined): Promise<void> {
  if (text === undefined) return rm(join(folder, CONFIGURATION_FILE), { force: true });
  return writeRecord(folder, CONFIGURATION_FILE, text);
}

/** A damaged record counts as the most careful one. */
export async function readTakeover(folder: string): Promise<ClusterTakeover | undefined> {
  const text = await readText(join(folder, TAKEOVER_FILE));
  if (text === undefined) return undefined;
  return parseJson(text, takeoverSchema) ?? { awaitsRestore: true };
}

export function writeTakeover(folder: string, takeover: ClusterTakeover): Promise<void> {
  return writeRecord(folder, TAKEOVER_FILE, jsonRecordText(takeover));
}

/** A clone of the machine starts its own line. */
export async function readContinued(folder: string): Promise<string[]> {
  const record = await tryReadJsonRecord(join(folder, CONTINUES_FILE), continuedSchema);
  if (record === undefined) return [];
  const machine = thisMachine();
  const isOwn = record.by === fullNameOf(machine) || isRenamedMachine(record.machine, machine);
  return isOwn ? record.writers : [];
}

export function writeContinued(folder: string, writers: readonly string[]): Promise<void> {
  const machine = thisMachine();
  const by = fullNameOf(machine);
  return writeRecord(folder, CONTINUES_FILE, jsonRecordText({ by, machine, writers }));
}

/** Does nothing unless the cluster was added from a location. */
export async function addRefilledFolders(folder: string, ids: readonly string[]): Promise<void> {
  const takeover = await readTakeover(folder);
  if (takeover === undefined) return;
  const refilledFrom = [...new Set([...(takeover.refilledFrom ?? []), ...ids])];
  await writeTakeover(folder, { ...takeover, refilledFrom });
}

/** With a record that can't be read, the places are reported as lost. */
export async function readMovedPlaces(folder: string): Promise<MovedPlace[]> {
  return (await tryReadJsonRecord(join(folder, MOVED_FILE), movedSchema)) ?? [];
}

export async function addMovedPlaces(folder: string, moves: readonly MovedPlace[]): Promise<void> {
  const others = (await readMovedPlaces(folder)).filter(
    (earlier) => !moves.some(({ from, to }) => from === earlier.from && to === earlier.to),
  );
  const newest = [...others, ...moves].slice(-MAX_MOVED);
  await writeRecord(folder, MOVED_FILE, jsonRecordText(newest));
}

/** A damaged record confirms nothing, and the next comparison writes it again. */
export async function readOtherCluster(folder: string): Promise<OtherClusterRecord> {
  const path = join(folder, OTHER_CLUSTER_FILE);
  return (await readJsonRecord(path, otherClusterSchema, READING)) ?? {};
}

export function writeOtherCluster(folder: string, record: OtherClusterRecord): Promise<void> {
  return writeRecord(folder, OTHER_CLUSTER_FILE, jsonRecordText(record));
}

/** Returns the renamed clusters of a backup folder, oldest first. */
export async function readRenames(root: string): Promise<ClusterRename[]> {
  return (await readJsonRecord(join(root, RENAMES_FILE), renamesSchema, READING)) ?? [];
}

export async function addRename(root: string, rename: ClusterRename): Promise<void> {
  const others = (await readRenames(root)).filter(
    ({ from, at }) => from !== rename.from || at !== rename.at,
  );
  await writeRecord(root, RENAMES_FILE, jsonRecordText([...others, rename]));
}

async function writeRecord(folder: string, file: string, text: string): Promise<void> {
  await saveRecord(join(folder, file), text, 'Saving the file', makeClusterFolder);
}

import { createHash } from 'node:crypto';
import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Manifest } from '../../../../src/core/model/model';

/** A state that the swarm was in. It then had one config, whose name ends with the number. */
export interface State {
  number: number;
  kind: 'complete' | 'partial' | 'safety';
  isImported?: boolean;
  isPinned?: boolean;
  /** It left the backup folder without the product, and nobody has acknowledged that. */
  hasVanished?: boolean;
  /** Its loss was acknowledged. */
  wasLost?: boolean;
}

/** A manifest on the disk, and what is true of its file. */
export interface FoundFile {
  state: State;
  folder: string;
  path: string;
  manifest: Manifest;
  bytes: 'intact' | 'damaged' | 'missing';
}

/** An encrypted import says nothing about its content until it is decrypted. */
const isKnown = ({ manifest }: FoundFile) =>
  manifest.origin.kind !== 'adopted' || manifest.snapshot !== undefined;
const isGood = (file: FoundFile) => file.bytes === 'intact' && isKnown(file);

/** A simple model of one cluster's backups. It reads the disk itself, and shares no code with the product. */
export class Model {
  files: FoundFile[] = [];
  /** By `created` of the manifest, which all files of a state share. */
  private readonly states = new Map<string, State>();

  constructor(
    readonly folder: string,
    readonly locations: readonly string[],
  ) {}

  /** @param added the state of any file that is new */
  async scan(added?: State): Promise<void> {
    this.files = [];
    for (const folder of [this.folder, ...this.locations]) {
      const names = await readdir(join(folder, 'prod')).catch(() => []);
      for (const name of names.filter((one) => one.endsWith('.manifest.json')).sort()) {
        const text = await readFile(join(folder, 'prod', name), 'utf8');
        const manifest = JSON.parse(text) as Manifest;
        const state = this.states.get(manifest.created) ?? added;
        if (state === undefined) throw new Error(`${name} in ${folder} is of no known state.`);
        this.states.set(manifest.created, state);
        const path = join(folder, 'prod', name.replace('.manifest.json', ''));
        this.files.push({ state, folder, path, manifest, bytes: await bytesOf(path, manifest) });
      }
    }
    // The order of the steps must not depend on IDs.
    this.files.sort((a, b) => b.state.number - a.state.number);
  }

  in(folder: string): FoundFile[] {
    return this.files.filter((file) => file.folder === folder);
  }

  /** The expected verdict, and the state that it rests on. */
  verdict(): { verdict: string; state?: State } {
    const complete = this.files.filter(({ state }) => state.kind === 'complete');
    const inFolder = this.in(this.folder);
    const wasNotDeleted = ({ state }: FoundFile) =>
      state.hasVanished === true ||
      state.wasLost === true ||
      inFolder.some((file) => file.state === state);
    const good = complete.filter(isGood);
    const { state } = good.find(wasNotDeleted) ?? good[0] ?? {};
    if (state === undefined) {
      return {
        verdict: complete.some(({ bytes }) => bytes === 'intact') ? 'unknown' : 'notRestorable',
      };
    }
    const newest = inFolder.find((file) => file.state.kind === 'complete' && isKnown(file));
    const isLost =
      [...this.states.values()].some(({ hasVanished }) => hasVanished === true) ||
      inFolder.some(({ bytes }) => bytes === 'missing');
    const isFine = !isLost && newest?.state === state && isGood(newest);
    return { verdict: isFine ? 'restorable' : 'atRisk', state };
  }

  /** Returns the states that a folder must go on storing, if it keeps `count` of each kind. */
  mustKeep(folder: string, count: number): State[] {
    const intact = (files: FoundFile[]) => files.filter(({ bytes }) => bytes === 'intact');
    // Backups that are about to be copied count, too.
    const rivals = intact([...this.in(folder), ...this.in(this.folder)]).filter(isKnown);
    const isPinned = ({ state, manifest }: FoundFile) =>
      this.in(this.folder).some((file) => file.state === state)
        ? state.isPinned === true
        : manifest.pin === true;
    const newerThan = ({ state: { kind, isImported, number } }: FoundFile) =>
      new Set(
        rivals
          .filter(
            (one) =>
              one.state.kind === kind &&
              one.state.isImported === isImported &&
              one.state.number > number &&
              !isPinned(one),
          )
          .map(({ state }) => state),
      );
    return intact(this.in(folder))
      .filter(
        (file) =>
          isPinned(file) ||
          file.state.hasVanished === true ||
          !isKnown(file) ||
          newerThan(file).size < count,
      )
      .map(({ state }) => state);
  }

  hasIntactFile(state: State, folder?: string): boolean {
    const files = folder === undefined ? this.files : this.in(folder);
    return files.some((file) => file.state === state && file.bytes === 'intact');
  }

  /** Whether a manifest in the backup folder records a good copy of this state that its location has lost. */
  hasGoneCopy(state: State | undefined): boolean {
    if (state === undefined) return false;
    const files = this.in(this.folder).filter((file) => file.state === state);
    const recorded = files.flatMap(({ manifest }) => manifest.copies ?? []);
    return recorded.some(({ at, damaged }) => !damaged && !this.hasIntactFile(state, at));
  }

  acknowledge(): void {
    for (const { state, bytes } of this.in(this.folder))
      if (bytes === 'missing') state.hasVanished = true;
    for (const state of this.states.values()) {
      if (state.hasVanished === true) Object.assign(state, { hasVanished: false, wasLost: true });
    }
  }
}

async function bytesOf(path: string, { sha256 }: Manifest): Promise<FoundFile['bytes']> {
  const content = await readFile(path).catch(() => undefined);
  if (content === undefined) return 'missing';
  return createHash('sha256').update(content).digest('hex') === sha256.stored
    ? 'intact'
    : 'damaged';
}

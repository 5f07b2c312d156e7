import { hasCode, isClusterBackupError, throwIfCancelled } from '../../../../../core/errors';
import type { DataContent } from '../../../../../core/model/incrementalData';
import { parentOf } from '../../../../../core/incremental/parent';
import type {
  HelperShell,
  NodeRepository,
  RunContext,
  SavedSnapshot,
  SaveRequest,
  SaveStop,
} from '../../../../../core/ports';
import { counted, listText } from '../../../../../text/figures';
import { lookThroughShell } from '../../../../../databases/files/rewrittenFiles';
import { EngineStatusError } from '../../../engine/errors';
import type { Definition } from '../../../archive/layout';
import { contentsText } from '../../contents';
import { isVolumeFailure } from '../../../cluster/volumeRetries';
import type { PausingReader } from '../../pause/pausingReader';
import type { SqlitePause } from '../../pause/sqlitePause';
import { unpausedGroups, type VolumeGroup, wantsPause } from '../../pause/volumeGroups';
import { SQLITE } from '../../../../../databases/files/noticedDatabases';
import { dataPathOf, exclusionsOf } from './dataPaths';
import { longerPauseHint, pauseSecondsFor } from './pauseEstimate';
import { ensureHelperImage } from './helperImage';
import { withResticHelper, type HelperHost } from './resticHelper';

/** What the nodes of one backup have stored so far. */
export interface SavedData {
  /** By ID. */
  contents: Map<string, DataContent>;
  /** Why contents are missing or incomplete, by ID. */
  failed: Map<string, Error>;
  /** The contents of a consistent backup that may have been written to, and why. */
  live: { volumes: readonly Definition[]; reason: string }[];
  added: number;
}

/** How a consistent backup pauses containers. */
export interface Pausing {
  reader: PausingReader;
  limitSeconds: number;
  cluster: string;
  note: (text: string) => void;
}

/** A snapshot of a group from before its pause. */
interface LivePass {
  saved: SavedSnapshot;
  /** The size of the files that have changed since each content was last flushed, by ID. */
  changedBytes: Map<string, number>;
}

/** Saves the volumes and mounted folders of one node. A failure there does not stop the other nodes. */
export class NodeBackup {
  /** A snapshot that was read live may hide a write to a memory-mapped file, so no pause builds on it. */
  private readonly flushed: DataContent[];
  /** The snapshot of each content, by ID. */
  private readonly kept = new Map<string, SavedSnapshot>();

  constructor(
    private readonly host: HelperHost,
    private readonly repository: NodeRepository,
    private readonly data: SavedData,
    private readonly context: RunContext,
    private readonly sqlite?: SqlitePause,
  ) {
    this.flushed = repository.earlier.filter(({ flushed }) => flushed === true);
  }

  async run(groups: readonly VolumeGroup[], pausing: Pausing | undefined): Promise<void> {
    const all = groups.flatMap(({ volumes }) => volumes);
    const live = groups.filter((group) => !wantsPause(group)).flatMap(({ volumes }) => volumes);
    await this.orRecordFailure(all, async () => {
      await ensureHelperImage(this.host, this.context);
      for (const group of [...groups.filter(wantsPause), ...this.liveGroups(live)]) {
        await this.orRecordFailure(group.volumes, () => this.saveWhatMounts(group, pausing));
      }
    });
  }

  /** For a safety backup. It needs everything, so any failure ends it, if possible before programs are stopped. */
  async runWithStop(groups: readonly VolumeGroup[], stop: SaveStop): Promise<void> {
    const all = { volumes: groups.flatMap(({ volumes }) => volumes) };
    await withResticHelper(this.host, all.volumes, this.context.signal, async (shell) => {
      this.keep(all, await this.save(shell, all, [], { stop }));
    });
  }

  private liveGroups(all: Definition[]): VolumeGroup[] {
    const { earlier } = this.repository;
    const alone = all.filter(({ id }) => earlier.find((one) => one.id === id)?.alone);
    const rest = { volumes: all.filter((one) => !alone.includes(one)) };
    return [rest, ...unpausedGroups(alone)].filter(({ volumes }) => volumes.length > 0);
  }

  /** One volume or folder that can't be mounted stops the whole container, so each is then tried on its own. */
  private async saveWhatMounts(group: VolumeGroup, pausing: Pausing | undefined): Promise<void> {
    const { signal } = this.context;
    try {
      await withResticHelper(this.host, group.volumes, signal, async (shell) => {
        if (pausing !== undefined && wantsPause(group))
          await this.saveConsistent(shell, group, pausing);
        else this.keep(group, await this.save(shell, group, this.repository.earlier));
        for (const place of group.volumes) await this.saveSqlite(shell, place);
      });
    } catch (error) {
      const isRefused = error instanceof EngineStatusError || hasCode(error, 'swarm.volumeLost');
      if (!isRefused || group.volumes.length === 1) throw error;
      for (const one of group.volumes) {
        await this.orRecordFailure([one], () =>
          withResticHelper(this.host, [one], signal, () => Promise.resolve()),
        );
      }
      const rest = without(group, this.data.failed);
      if (rest.volumes.length === group.volumes.length) throw error;
      if (rest.volumes.length > 0) await this.saveWhatMounts(rest, pausing);
    }
  }

  private async saveConsistent(shell: HelperShell, group: VolumeGroup, pausing: Pausing) {
    if (group.live !== undefined) {
      this.keep(group, await this.save(shell, group, this.repository.earlier), group.live);
      return;
    }
    if (runningNames(group).length === 0) return this.savePaused(shell, group, pausing);
    const pass = await this.sendAhead(shell, group);
    const { names = [], parts = [] } = group.projects ?? {};
    const splitReason = parts.length > 1 ? this.checkLimit(group, pass, pausing) : undefined;
    if (splitReason !== undefined)
      pausing.note(`Project ${listText(names)} is not paused at once. ${splitReason}`);
    for (const part of splitReason === undefined ? [group] : parts) {
      const reason = part.live ?? this.checkLimit(part, pass, pausing);
      if (reason === undefined) await this.savePaused(shell, part, pausing);
      else this.keep(part, pass.saved, reason);
    }
    const { snapshot } = pass.saved;
    if (!group.volumes.some(({ id }) => this.data.contents.get(id)?.snapshot === snapshot))
      await this.repository.discard(snapshot, this.context.signal);
  }

  /** Stores the data while its containers run, so that little is left to upload in their pause. */
  private async sendAhead(shell: HelperShell, group: VolumeGroup): Promise<LivePass> {
    const flushedAt = new Map(
      this.flushed.toReversed().map(({ id, time }) => [id, Date.parse(time)]),
    );
    const changedBytes = new Map<string, number>();
    const saved = await this.save(shell, group, this.repository.earlier, {
      onEntry: (id, { ctime, size }) => {
        if (Date.parse(ctime) < (flushedAt.get(id) ?? 0)) return;
        changedBytes.set(id, (changedBytes.get(id) ?? 0) + size);
      },
    });
    return { saved, changedBytes };
  }

  /** Returns a sentence if a pause for this group would be too long. */
  private checkLimit(
    group: VolumeGroup,
    { saved, changedBytes }: LivePass,
    { limitSeconds, cluster }: Pausing,
  ): string | undefined {
    const ids = group.volumes.map(({ id }) => id);
    const parent = parentOf(ids, this.flushed);
    let seconds = 0;
    for (const { id, files, bytes } of saved.contents.filter((one) => ids.includes(one.id))) {
      const isInParent = this.flushed.some((one) => one.id === id && one.snapshot === parent);
      seconds += pauseSecondsFor({
        files,
        bytes: isInParent ? (changedBytes.get(id) ?? 0) : bytes,
      });
    }
    const names = runningNames(group);
    if (names.length === 0 || seconds <= limitSeconds) return undefined;
    return `Reading it would pause ${listText(names)} for about ${counted(Math.ceil(seconds), 'second')}, and the limit is ${limitSeconds}. ${longerPauseHint(cluster, seconds)}`;
  }

  private async savePaused(shell: HelperShell, group: VolumeGroup, { reader }: Pausing) {
    const result: { liveReason?: string | undefined } = {};
    const saved = await this.save(shell, group, this.flushed, {
      around: async (read) => {
        result.liveReason = await reader.read(group, read);
      },
    });
    if (result.liveReason === undefined) for (const one of saved.contents) one.flushed = true;
    this.keep(group, saved, result.liveReason);
  }

  /** Reads a place once more in a pause, for its SQLite files. Of its other files, restic reads only the changed ones. */
  private async saveSqlite(shell: HelperShell, place: Definition): Promise<void> {
    const { sqlite, data } = this;
    const content = data.contents.get(place.id);
    const live = this.kept.get(place.id);
    if (!sqlite || !live || !content || content.flushed) return;
    const all = sqlite.noticed.in(place.id).filter(({ title }) => title === SQLITE);
    const bytes = all.reduce((sum, one) => sum + one.bytes, 0);
    const seconds = pauseSecondsFor({ files: content.files, bytes });
    const files = all.filter((one) => sqlite.accepts(place, one, seconds));
    if (files.length === 0) return;
    const group = { volumes: [place] };
    const result: { liveReason?: string | undefined } = {};
    const saved = await this.save(shell, group, [content], {
      reread: live.recent,
      around: async (read) => {
        result.liveReason = await sqlite.read(place, read);
      },
    });
    for (const one of saved.contents) one.alone = true;
    this.keep(group, saved);
    sqlite.record(files, result.liveReason);
    if (![...data.contents.values()].some(({ snapshot }) => snapshot === live.snapshot))
      await this.repository.discard(live.snapshot, this.context.signal);
  }

  private async save(
    shell: HelperShell,
    { volumes }: VolumeGroup,
    earlier: readonly DataContent[],
    options: Pick<SaveRequest, 'around' | 'onEntry' | 'stop' | 'reread'> = {},
  ): Promise<SavedSnapshot> {
    const subject = volumes.length > 2 ? `the data on ${this.host.node}` : contentsText(volumes);
    const ids = volumes.map(({ id }) => id);
    const request = {
      ...options,
      contents: volumes.map((one) => ({ id: one.id, path: dataPathOf(one) })),
      exclude: volumes.flatMap(exclusionsOf),
      parent: parentOf(ids, earlier),
      phase: `Reading ${subject}`,
    };
    const { repository, context } = this;
    const saved = await (this.sqlite?.noticed.save(repository, shell, request, context) ??
      repository.save(shell, request, context));
    this.data.added += saved.added;
    if (options.around === undefined)
      await Promise.all(
        volumes.map(async (place) =>
          this.sqlite?.lookAgain(
            place,
            lookThroughShell(shell, dataPathOf(place), context.signal),
            context,
          ),
        ),
      );
    return saved;
  }

  private keep({ volumes }: VolumeGroup, saved: SavedSnapshot, liveReason?: string): void {
    for (const { id } of volumes) {
      const content = saved.contents.find((one) => one.id === id);
      const problem = saved.problems.get(id);
      this.kept.set(id, saved);
      if (content !== undefined) this.data.contents.set(id, content);
      if (problem !== undefined) this.data.failed.set(id, new Error(problem));
    }
    if (liveReason !== undefined) this.data.live.push({ volumes, reason: liveReason });
  }

  private async orRecordFailure(volumes: readonly Definition[], work: () => Promise<void>) {
    try {
      await work();
    } catch (error) {
      throwIfCancelled(this.context.signal);
      const isOfNode = hasCode(error, /^restic\./) || isVolumeFailure(error);
      if (!isOfNode || !isClusterBackupError(error)) throw error;
      const { contents, failed } = this.data;
      for (const { id } of volumes) if (!contents.has(id) && !failed.has(id)) failed.set(id, error);
    }
  }
}

export function runningNames({ users = [] }: VolumeGroup): string[] {
  return users.flatMap(({ name, isRunning }) => (isRunning ? name : []));
}

function without(group: VolumeGroup, failed: SavedData['failed']): VolumeGroup {
  const volumes = group.volumes.filter(({ id }) => !failed.has(id));
  if (group.projects === undefined) return { ...group, volumes };
  const parts = group.projects.parts
    .map((part) => without(part, failed))
    .filter((part) => part.volumes.length > 0);
  return { ...group, volumes, projects: { ...group.projects, parts } };
}

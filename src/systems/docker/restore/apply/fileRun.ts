import { posix } from 'node:path';
import { textToRaw } from '../../../../core/util/fileName';
import { coreErrors } from '../../../../core/errors';
import type { Definition } from '../../archive/layout';
import { machinePathOf } from '../../objects/folders/folder';
import { isSkippedPath } from '../../objects/folders/pathRules';
import type { RunState } from './runState';
import { deleteEntries } from '../../data/folders/write/deleteEntries';
import { openMachine, type TargetMachine } from '../../data/folders/write/targetFolder';
import { contentToWrite } from '../../compose/files/decideFile';
import { isEmptyFolder } from '../../compose/files/machineFiles';
import { isMountedFileId, mountedFileSchema } from '../../objects/mountedFiles';
import { writeMachineFile } from '../../compose/files/writeFile';
import { isWithin } from '../../../../core/util/posixPaths';

/** The part of a restore that writes the files of Compose projects. */
export class FileRun {
  /** Where the paths of files and folders led before anything was written, by the ID of their changes. */
  private readonly plannedPaths = new Map<string, string>();

  /** The changes whose paths had a file then. A restored folder may bring one along. */
  private readonly existing = new Set<string>();

  constructor(private readonly run: RunState) {}

  /** Call this before folders are restored: their symbolic links must not lead a file to a path outside of the plan. */
  async resolveLinks(): Promise<void> {
    const { run } = this;
    if (!run.active.some(({ id }) => isMountedFileId(id))) return;
    const machineOf = this.openMachines();
    for (const { id, kind } of run.active) {
      if (!isMountedFileId(id) && kind !== 'folder') continue;
      const definition = run.definition(id);
      const { paths } = await machineOf(definition);
      const path = await paths.realPath(machinePathOf(definition));
      this.plannedPaths.set(id, path);
      const status = await paths.status(path);
      if (status.state === 'exists' && status.type === 'file') this.existing.add(id);
    }
  }

  /** Writes the files. Call this after the folders, and before containers are created. */
  async restore(): Promise<void> {
    const { run } = this;
    const machineOf = this.openMachines();
    for (const change of run.active.filter(({ id }) => isMountedFileId(id))) {
      await run.applyChange(change, async () => {
        const definition = run.definition(change.id);
        const found = this.existing.has(change.id) ? 'hasData' : 'missing';
        await run.beginWriting(change, () => Promise.resolve(found));
        return this.write(definition, await machineOf(definition));
      });
    }
  }

  private async write(definition: Definition, machine: TargetMachine): Promise<string> {
    const { source, request, context } = this.run;
    const { node, helpers, paths, own } = machine;
    const path = machinePathOf(definition);
    const folder = await paths.realPath(posix.dirname(path));
    // The file replaces a restored link that leads out of the restored folders.
    const target = [await paths.realPath(path), posix.join(folder, posix.basename(path))].find(
      (one) => this.isPlanned(one, definition) && !isSkippedPath(one, own),
    );
    const content = contentToWrite(definition, { source, payloads: request.payloads });
    if (target === undefined || content === undefined) {
      throw coreErrors.planChanged({
        message: `${path} leads to ${folder}, which is not in the plan. Restore again to see a new plan.`,
      });
    }
    const file = mountedFileSchema.parse(definition.value);
    const Parents = [];
    for (const parent of file.Parents ?? []) {
      Parents.push({ ...parent, Path: await paths.realPath(parent.Path) });
    }
    if (await isEmptyFolder(machine, target, context.signal)) {
      const name = textToRaw(posix.basename(target));
      await deleteEntries(helpers, { folder: posix.dirname(target) }, [name], context);
    }
    const { Link: link } = file;
    const isLink =
      link !== undefined &&
      posix.basename(target) === posix.basename(path) &&
      this.writesSibling(definition, link);
    const written = isLink ? { link } : content;
    await writeMachineFile(helpers, target, { ...file, Parents }, written, context.signal);
    return `Written to ${path} on ${node}.`;
  }

  /** Whether a link's target gets the backup's content too. Otherwise the link comes back as a file. */
  private writesSibling(link: Definition, name: string): boolean {
    const { active, request } = this.run;
    const path = posix.join(posix.dirname(machinePathOf(link)), name);
    const files = active.filter(({ id }) => isMountedFileId(id));
    const sibling = files
      .map(({ id }) => this.run.definition(id))
      .find((one) => one.node === link.node && machinePathOf(one) === path);
    return sibling !== undefined && (request.payloads[link.id] ?? '') === '';
  }

  private isPlanned(path: string, file: Definition): boolean {
    return [...this.plannedPaths].some(([id, planned]) => {
      const { kind, node } = this.run.definition(id);
      if (id === file.id) return path === planned;
      return kind === 'folder' && node === file.node && isWithin(path, planned);
    });
  }

  /** A machine remembers what it has read, so each step opens its own. */
  private openMachines(): (definition: Definition) => Promise<TargetMachine> {
    const { swarm, helpers, context } = this.run;
    const machines = new Map<string, TargetMachine>();
    return async (definition) => {
      const on = this.run.engineOf(definition);
      const machine =
        machines.get(on.node) ?? (await openMachine(swarm, on, helpers, context.signal));
      machines.set(on.node, machine);
      return machine;
    };
  }
}

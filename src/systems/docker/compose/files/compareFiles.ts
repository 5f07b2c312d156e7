import { posix } from 'node:path';
import { mapConcurrently } from '../../../../core/util/concurrent';
import type { BackupRequest, RunContext } from '../../../../core/ports';
import { isChosen } from '../../../../core/model/restoreChoices';
import type { RunHelpers } from '../../helperContainers/runHelpers';
import type { Definition } from '../../archive/layout';
import type { DockerConnections } from '../../cluster/connections';
import { skippedInRehearsal } from '../../changes/rehearsal';
import { machinePathOf } from '../../objects/folders/folder';
import type { PathReader } from '../../data/folders/pathReader';
import { isSkippedPath } from '../../objects/folders/pathRules';
import { openMachine } from '../../data/folders/write/targetFolder';
import type { FileFact, PlanInput } from '../../changes/model';
import type { LiveTarget } from '../../changes/target';
import { contentInBackup, filesMountedBy, nodePathKey } from './decideFile';
import { isEmptyFolder, MachineFiles, unreadText, type FileState } from './machineFiles';
import { isMountedFile, isPlainPath, mountedFileSchema } from '../../objects/mountedFiles';
import { includeSecretsText, includesProjectSecrets } from './secretRule';
import { targetNodeFor } from '../../changes/targetNode';

/** How many machines, and how many files of each, are read in parallel. */
const CONCURRENCY = 4;
const DEFAULT_COMPOSE_FILE = /\/(docker-)?compose\.ya?ml$/;
const OVERRIDE_FILES = ['compose', 'docker-compose'].flatMap((stem) => [
  `${stem}.override.yaml`,
  `${stem}.override.yml`,
]);

interface Comparison {
  connections: DockerConnections;
  live: LiveTarget;
  helpers: RunHelpers;
  /** Undefined if no safety backup is made. */
  safetyBackup: Pick<BackupRequest, 'encryption'> | undefined;
}

/** Compares the chosen files of Compose projects, and those that chosen containers mount, with the target machines. */
export async function compareMountedFiles(
  input: Pick<PlanInput, 'source' | 'target' | 'choices'>,
  comparison: Comparison,
  { signal }: Pick<RunContext, 'signal'>,
): Promise<Map<string, FileFact>> {
  const { connections, live } = comparison;
  const facts = new Map<string, FileFact>();
  const chosen = filesToCompare(input);
  await mapConcurrently(live.engines, CONCURRENCY, async ([node, on]) => {
    const here = chosen.filter((one) => targetNodeFor(one.node ?? '', input)?.name === node);
    if (here.length === 0) return;
    const { helpers, paths, own } = await openMachine(connections, on, comparison.helpers, signal);
    const files = new MachineFiles(paths, helpers, signal);
    await mapConcurrently(here, CONCURRENCY, async (definition) => {
      const path = machinePathOf(definition);
      const content = contentInBackup(definition, input.source);
      const found = await files.read(path);
      const givesWay =
        wasFile(definition, content) && (await isEmptyFolder({ helpers, paths }, path, signal));
      const file: FileState = givesWay ? { state: 'missing' } : found;
      const fact = factOf(definition, file, content);
      if (fact.state === 'missing' || fact.state === 'differs') {
        fact.realPath = await paths.realPath(path);
        fact.isSkipped = [path, fact.realPath].some((one) => isSkippedPath(one, own));
        fact.unsaved = unsavedReason(definition, file, comparison);
      }
      if (file.state === 'read') fact.overrides = await overridesOf(path, paths);
      facts.set(nodePathKey(node, path), fact);
    });
  });
  return facts;
}

async function overridesOf(path: string, paths: PathReader): Promise<string[]> {
  const names = DEFAULT_COMPOSE_FILE.test(path) ? OVERRIDE_FILES : [];
  const overrides = names.map((name) => posix.join(posix.dirname(path), name));
  const statuses = await Promise.all(overrides.map((one) => paths.status(one)));
  return overrides.filter((_, at) => statuses[at]?.state === 'exists');
}

function filesToCompare({ source, choices }: Pick<PlanInput, 'source' | 'choices'>): Definition[] {
  const isSelected = ({ id, kind, name, stack }: Definition) =>
    isChosen(choices, {
      id,
      kind,
      name,
      ...(stack !== undefined && { group: stack, groupKind: 'stack' }),
    });
  const containers = source.definitions.filter(
    (definition) => definition.kind === 'container' && isSelected(definition),
  );
  const mounted = new Set(containers.flatMap(filesMountedBy));
  return source.definitions.filter(
    (definition) =>
      isMountedFile(definition) &&
      (isSelected(definition) || mounted.has(definition.id)) &&
      skippedInRehearsal(definition, choices) === undefined &&
      isPlainPath(machinePathOf(definition)),
  );
}

/** A declared secret can also be a folder. It then has neither a value nor a time in the backup. */
function wasFile({ value }: Definition, content: Buffer | undefined): boolean {
  return content !== undefined || mountedFileSchema.safeParse(value).data?.Modified !== undefined;
}

function factOf(definition: Definition, file: FileState, content: Buffer | undefined): FileFact {
  const problem = file.state === 'read' ? '' : unreadText(machinePathOf(definition), file);
  if (file.state === 'missing') return { state: 'missing' };
  if (file.state === 'unknown') return { state: 'unknown', problem };
  if (file.state === 'folder' && wasFile(definition, content))
    return { state: 'otherKind', problem };
  if (content === undefined) return { state: 'same' };
  if (file.state === 'folder' || file.state === 'special') return { state: 'otherKind', problem };
  const { Mode, UID, GID } = file.header;
  const saved = mountedFileSchema.safeParse(definition.value).data?.File;
  const differences = [
    ...(file.state === 'read' && file.bytes.equals(content) ? [] : ['content']),
    ...(saved?.Mode === Mode ? [] : ['mode']),
    ...(saved?.UID === UID && saved.GID === GID ? [] : ['owner']),
  ];
  return differences.length === 0 ? { state: 'same' } : { state: 'differs', differences };
}

/** Says why the safety backup can't contain an existing file, and what to do. */
function unsavedReason(
  definition: Definition,
  file: FileState,
  { connections, safetyBackup }: Comparison,
): string | undefined {
  if (safetyBackup === undefined || file.state === 'missing') return undefined;
  const path = machinePathOf(definition);
  if (file.state !== 'read') {
    return `${unreadText(path, file)} The safety backup can't contain it. Move it away, or restore without a safety backup.`;
  }
  if (definition.kind !== 'secret' || includesProjectSecrets(connections, safetyBackup)) {
    return undefined;
  }
  return `The safety backup would not contain the secret ${path}. Restore without a safety backup, or ${includeSecretsText(connections)}`;
}

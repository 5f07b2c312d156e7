import type { Readable } from 'node:stream';
import type { ItemSelector, RestoreChoices } from '../../../core/model/model';
import type { FileListings } from '../../../core/model/plan';
import type { RunContext } from '../../../core/ports';
import { conflictPolicyOf, selectorPath } from '../../../core/model/restoreChoices';
import { type Definition, contentFolders } from '../archive/layout';
import { type ContentSink, joinSinks, walkSwarmArchive } from '../archive/walkArchive';
import { isRehearsal } from '../changes/rehearsal';
import { FILE_RESTORE_LIMITS } from '../changes/savedEntries';
import type { DockerConnections } from '../cluster/connections';
import { ALL_ENTRIES, EntryListings } from '../data/entryListings';
import { KeptSelections } from '../data/keptSelections';
import { bindDeviceOf } from '../data/folders/write/pathsInUse';
import { VolumeListings } from './delta/volumeListings';
import { FileSelection } from './singleFiles/savedFiles';

/** As `ItemisedAdapter.listFiles`: keeps the chosen files, and lists the folders and volumes that will probably be replaced. */
export async function listFiles(
  docker: DockerConnections,
  stream: Readable,
  choices: RestoreChoices,
  context: RunContext,
): Promise<FileListings> {
  const listings = new EntryListings();
  const volumes = new VolumeListings(docker, choices, context);
  const kept = new KeptSelections(docker.state);
  const sinks = new Map<string, ContentSink>();
  let hasHead = false;
  await walkSwarmArchive(stream, {
    limits: FILE_RESTORE_LIMITS,
    isDone: () => hasHead && (sinks.size === 0 || listings.isFull),
    async head({ manifest, definitions }) {
      const inFile = new Set(contentFolders(manifest));
      for (const { id, folder } of [...manifest.volumes, ...(manifest.folders ?? [])]) {
        const definition = definitions.find((one) => one.id === id);
        if (definition === undefined || !inFile.has(folder)) continue;
        const files = new FileSelection(id, choices.only);
        if (files.paths.size > 0)
          sinks.set(folder, joinSinks(listings.record(id, files), kept.record(id, files)));
        else if (isChosenFolder(definition, choices)) {
          // A new machine has no folders to compare, and its restore is urgent.
          const mayExist =
            conflictPolicyOf(choices, id) === 'replace' ||
            (await docker.main(context.signal)).info['Containers'] !== 0;
          if (mayExist) sinks.set(folder, listings.record(id, ALL_ENTRIES));
        } else if (volumes.wants(definition)) {
          const drop = () => sinks.delete(folder);
          sinks.set(folder, volumes.record(definition, drop));
        }
      }
      hasHead = true;
    },
    content(folder) {
      if (!sinks.has(folder)) return undefined;
      return {
        write: (chunk) => sinks.get(folder)?.write(chunk),
        async end(summary) {
          await sinks.get(folder)?.end(summary);
          sinks.delete(folder);
        },
      };
    },
  }).finally(async () => {
    for (const sink of sinks.values()) await sink.abort?.(new Error('It was not read.'));
  });
  return { ...volumes.addedTo(listings.kept), ...kept.listings };
}

/** Only the plan can tell which folders a project, a stack or one of their programs brings along. */
function isChosenFolder(definition: Definition, choices: RestoreChoices): boolean {
  const { id, kind, name } = definition;
  if (kind !== 'folder' && bindDeviceOf(definition) === undefined) return false;
  if (isRehearsal(choices) || choices.except?.includes(id)) return false;
  const selects = (one: ItemSelector) =>
    ['project', 'stack', 'container', 'service'].includes(one.kind) ||
    [id, `${kind}/${name}`].includes(selectorPath(one));
  return choices.only?.some(selects) ?? true;
}

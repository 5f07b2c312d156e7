import type {
  Contents,
  ContentsObject,
  ContentsReader,
  EncryptedTempFile,
  ReadPlainRanges,
} from '../../../core/ports';
import { SwarmContentsReader } from '../archive/browseReader';
import type { Definition } from '../archive/layout';
import { HeadCollector } from '../archive/walkArchive';
import { SwarmState } from './swarmState';

const states = new WeakMap<Contents | ContentsObject, SwarmState>();

/**
 * Indexes a backup, and also keeps the engine's own JSON. The tree alone shows services without their IDs and versions,
 * and configs without their labels.
 */
export function openStateReader(
  tempFile: EncryptedTempFile,
  plain: ReadPlainRanges,
): ContentsReader {
  const tree = new SwarmContentsReader(tempFile, plain);
  const collector = new HeadCollector();
  return {
    async push(chunk) {
      await tree.push(chunk);
      if (collector.head !== undefined) return;
      collector.reader.push(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength));
    },
    finish: () => tree.finish(),
    partial: () => tree.partial(),
    destroy: () => tree.destroy(),
    contents() {
      const state = new SwarmState(collector.head?.definitions ?? []);
      const shown = tree.contents();
      const contents: Contents = {
        ...shown,
        find(path) {
          const object = shown.find(path);
          if (object !== undefined) states.set(object, state);
          return object;
        },
      };
      states.set(contents, state);
      return contents;
    },
  };
}

/** Returns the state behind a tree of `openStateReader`, or behind an object that was found in it. */
export function stateOf(read: Contents | ContentsObject): SwarmState {
  const state = states.get(read);
  if (state === undefined) throw new Error('The backup was not read for an undo.');
  return state;
}

export function definitionOf(object: ContentsObject): Definition {
  const definition = stateOf(object).at(object.path);
  if (definition === undefined) throw new Error(`${object.path} is not a definition.`);
  return definition;
}

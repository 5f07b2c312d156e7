import assert from 'node:assert/strict';
import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pack, type Header } from 'tar-stream';
import { readEntries } from '../../../../../../src/systems/docker/data/folders/write/deleteEntries';
import type { ContentSummary } from '../../../../../../src/systems/docker/archive/layout';
import type { HelperContainers } from '../../../../../../src/systems/docker/helperContainers/helperContainers';
import { PlaceWriter } from '../../../../../../src/systems/docker/restore/contents/placeWriter';
import { FolderSelection } from '../../../../../../src/systems/docker/restore/folders/folderSelection';

type Entry = Partial<Header> & { name: string };
const ROOT: Entry = { name: './', type: 'directory' };

function tarOf(entries: readonly Entry[]) {
  const tar = pack();
  for (const entry of entries) tar.entry(entry, '');
  tar.finalize();
  return tar;
}

/** Restores a content into an empty folder whose `backups` is skipped. Returns what the engine accepted. */
async function restore(Type: 'folder' | 'file', entries: readonly Entry[]) {
  const written: string[] = [];
  const helpers = {
    use: (_mount: unknown, _signal: unknown, work: (id: string) => unknown) => work('helper'),
    write: (_id: string, body: Readable) => readEntries(body, (name) => written.push(name)),
  };
  const { signal } = new AbortController();
  let failure: Error | undefined;
  const task = {
    change: { id: 'folder/node1/srv/data' },
    root: { type: Type, nested: [], isForbidden: (name: string) => name.startsWith('backups') },
    helpers,
    target: {
      path: '/srv/data',
      realPath: '/srv/data',
      folder: { Type, Parents: [] },
      status: { state: 'missing' },
      machine: { helpers, on: { info: {}, node: 'node1' } },
    },
    context: { signal },
  };
  const sink = new PlaceWriter({
    id: task.change.id,
    content: { folder: '', sha256: 'sum', bytes: 0 },
    helpers: helpers as unknown as HelperContainers,
    store: { folder: '/srv/data' },
    selection: new FolderSelection(
      task as unknown as ConstructorParameters<typeof FolderSelection>[0],
    ),
    sparse: undefined,
    signal,
    onEnd: async (error) => void (failure = error),
  });
  await sink.write(await buffer(tarOf(entries)));
  await sink.end({ sha256: 'sum' } as ContentSummary);
  return { written, message: failure?.message };
}

describe('Writing a hostile content to a folder', () => {
  it('leaves out skipped paths, however they are spelled', async () => {
    const names = ['./a', './backups', './/backups/x', '././backups/y'];
    const result = await restore('folder', [ROOT, ...names.map((name) => ({ name }))]);
    assert.deepEqual(result, { written: ['v', 'v/a'], message: undefined });
  });

  it('writes only the named file for a single file, and nothing of its parent', async () => {
    const result = await restore('file', [ROOT, { name: './other' }]);
    assert.deepEqual(result, { written: ['v/data'], message: undefined });
  });

  it('writes no other file under the name of a sparse file', async () => {
    const sparse = { name: './data', pax: { 'GNU.sparse.name': './other' } };
    assert.deepEqual((await restore('file', [ROOT, sparse])).written, ['v/data']);
  });

  const cases: Record<string, [Entry[], RegExp]> = {
    'an entry without its folder, which may be a link': [[ROOT, { name: './a/x' }], /outside/],
    'a file in place of the folder itself': [[{ name: '.' }], /outside/],
    'a hard link to a skipped file': [
      [ROOT, { name: './a', type: 'link', linkname: './backups/x' }],
      /left out/,
    ],
  };
  for (const [title, [entries, expected]] of Object.entries(cases)) {
    it(`refuses ${title}`, async () => {
      const { written, message = '' } = await restore('folder', entries);
      assert.match(message, expected);
      assert.deepEqual(written, []);
    });
  }
});

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { extract, type Header } from 'tar-stream';
import { TarReader } from '../../../../../../src/archives/tar/tarReader';
import { tarWith } from '../../../../../support/snapshots/swarm';
import { buffer } from 'node:stream/consumers';
import type { ContentSummary } from '../../../../../../src/systems/docker/archive/layout';
import type { HelperContainers } from '../../../../../../src/systems/docker/helperContainers/helperContainers';
import {
  PlaceWriter,
  WHOLE_VOLUME,
} from '../../../../../../src/systems/docker/restore/contents/placeWriter';

async function entriesOf(
  tar: Buffer,
): Promise<(Pick<Header, 'name' | 'linkname'> & { text: string })[]> {
  const found: (Pick<Header, 'name' | 'linkname'> & { text: string })[] = [];
  const reader = Readable.from([tar]).pipe(extract());
  for await (const entry of reader) {
    const chunks: Buffer[] = [];
    for await (const chunk of entry) chunks.push(chunk as Buffer);
    const { name, linkname } = entry.header;
    found.push({ name, linkname, text: Buffer.concat(chunks).toString() });
  }
  return found;
}

/** Returns what a mock engine receives. */
async function moved(tar: Buffer, size: number): Promise<Buffer> {
  let received: Buffer = Buffer.alloc(0);
  const helpers = {
    use: (_mount: unknown, _signal: unknown, work: () => unknown) => work(),
    write: async (_id: string, body: Readable) => (received = await buffer(body)),
  };
  const writer = new PlaceWriter({
    id: 'volume/node1/data',
    content: { folder: '', sha256: 'sum', bytes: tar.length },
    helpers: helpers as unknown as HelperContainers,
    store: { volume: 'data' },
    selection: WHOLE_VOLUME,
    sparse: undefined,
    signal: new AbortController().signal,
    onEnd: async (failure) => {
      if (failure) throw failure;
    },
  });
  for (let at = 0; at < tar.length; at += size) await writer.write(tar.subarray(at, at + size));
  await writer.end({ sha256: 'sum' } as ContentSummary);
  return received;
}

const long = 'x'.repeat(120);

describe('moving a tar from ./ to v/', () => {
  it('changes names and hard links, but not contents or the targets of symbolic links', async () => {
    const tar = await tarWith([
      { name: './', type: 'directory' },
      { name: './a', content: './a is not a name here' },
      { name: './ü', content: 'é' },
      { name: `./${long}/${long}`, content: 'long' },
      { name: './hard', type: 'link', linkname: './a' },
      { name: './hardlong', type: 'link', linkname: `./${long}/${long}` },
      { name: './soft', type: 'symlink', linkname: './a' },
      { name: './softlong', type: 'symlink', linkname: `./${long}/${long}` },
      { name: './out', type: 'symlink', linkname: '../../etc' },
    ]);
    const before = Buffer.from(tar);
    const result = await moved(tar, tar.length);
    assert.ok(tar.equals(before), 'what was lent is unchanged');
    assert.deepEqual(
      (await entriesOf(result)).map(({ name, linkname, text }) => [name, linkname, text]),
      [
        ['v/', null, ''],
        ['v/a', null, './a is not a name here'],
        ['v/ü', null, 'é'],
        [`v/${long}/${long}`, null, 'long'],
        ['v/hard', 'v/a', ''],
        ['v/hardlong', `v/${long}/${long}`, ''],
        ['v/soft', './a', ''],
        ['v/softlong', `./${long}/${long}`, ''],
        ['v/out', '../../etc', ''],
      ],
    );
    // Strictly read, checksums included.
    const reader = new TarReader(
      { entry: () => undefined },
      { what: 'It', allowTrailingZeros: true },
    );
    reader.push(result);
    reader.finish();
  });

  it('does the same however the bytes are split', async () => {
    const tar = await tarWith([
      { name: './', type: 'directory' },
      { name: `./${long}`, content: Buffer.alloc(3000, 7) },
      { name: './ü', content: 'é' },
      { name: './hard', type: 'link', linkname: './ü' },
    ]);
    const whole = await moved(tar, tar.length);
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 1500 }), async (size) => {
        assert.ok((await moved(tar, size)).equals(whole));
      }),
      { numRuns: 50 },
    );
  });

  it('adds no header to a plain entry', async () => {
    const tar = await tarWith([{ name: './a', content: 'a' }]);
    assert.equal((await moved(tar, 512)).length, tar.length);
  });

  it('refuses a name that an engine does not write', async () => {
    const tar = await tarWith([{ name: 'a', content: 'a' }]);
    await assert.rejects(moved(tar, 512), { code: 'snapshot.badTar' });
  });
});

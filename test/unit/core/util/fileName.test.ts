import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { PathIndex, comparePaths } from '../../../../src/core/contents/pathIndex';
import {
  bytesToRaw,
  bytesToShown,
  rawToBytes,
  rawToShown,
  rawToText,
  rawToUrl,
  shownToBytes,
  shownToRaw,
  shownToText,
  textToRaw,
  textToShown,
  textToShownPart,
  urlToRaw,
} from '../../../../src/core/util/fileName';

const odd = fc
  .constantFrom('a', 'ä', '𝄞', '/', '%', '4', '%41', '\x1b', '\u202e', '\n', '\x7f')
  .map((text) => Buffer.from(text));
const names = fc
  .array(
    fc.oneof(
      odd,
      fc.uint8Array({ maxLength: 3 }).map((bytes) => Buffer.from(bytes)),
    ),
    { maxLength: 12 },
  )
  .map((parts) => Buffer.concat(parts));

describe('the encodings of a name', () => {
  it('are those of the example in their module', () => {
    const raw = bytesToRaw(Buffer.of(0x63, 0xc3, 0xa9, 0x0a));
    assert.deepEqual([rawToText(raw), raw, rawToShown(raw)], ['cé\n', 'cÃ©\n', 'cé%0A']);
  });

  it('keep all bytes of a raw name in a shown path and in a URL', () => {
    fc.assert(
      fc.property(names, (name) => {
        const raw = bytesToRaw(name);
        assert.deepEqual(rawToBytes(raw), name);
        assert.equal(shownToRaw(rawToShown(raw)), raw);
        assert.equal(urlToRaw(rawToUrl(raw)), raw);
        assert.match(rawToUrl(raw), /^[\w./%-]*$/);
      }),
    );
  });

  it('keep a text', () => {
    fc.assert(
      fc.property(names.map(String), (text) => {
        assert.equal(rawToText(textToRaw(text)), text);
        assert.equal(shownToText(textToShown(text)), text);
        assert.equal(rawToShown(textToRaw(text)), textToShown(text));
      }),
    );
  });

  it('do not compile in the place of each other', () => {
    const raw = textToRaw('é');
    // @ts-expect-error A raw name is no text.
    assert.notEqual(textToShown(raw), 'é');
    // @ts-expect-error A plain string is no raw name.
    assert.notEqual(rawToText('é'), 'é');
    // @ts-expect-error A shown path is no text.
    assert.notEqual(textToRaw(textToShown('\n')), '\n');
  });
});

describe('the paths of a tree', () => {
  it('map back to the exact bytes of a name, and contain no control characters', async () => {
    await fc.assert(
      fc.property(names, (name) => {
        const path = bytesToShown(name);
        assert.deepEqual(shownToBytes(path), name);
        assert.doesNotMatch(path, /[\p{Cc}\p{Bidi_Control}]/u);
      }),
    );
  });

  it('keep printable characters unchanged', () => {
    assert.equal(bytesToShown(Buffer.from('notes/Übersicht ☂ 100%')), 'notes/Übersicht ☂ 100%');
    assert.equal(textToShownPart('a/b'), 'a%2Fb');
    assert.equal(textToShownPart('a%2Fb'), 'a%252Fb');
  });

  it('keep the folders of a name that is not UTF-8', () => {
    const name = Buffer.concat([Buffer.from('für/ä/'), Buffer.from('caf\xe9', 'latin1')]);
    assert.equal(bytesToShown(name), 'für/ä/caf%E9');
  });

  it('are found in sorted order, in whatever order they were added', async () => {
    const paths = fc.array(names.map(bytesToShown), { maxLength: 200 });
    await fc.assert(
      fc.property(paths, names.map(bytesToShown), (all, wanted) => {
        const index = new PathIndex();
        all.forEach((path, offset) => {
          index.add(Buffer.from(path), { offset: offset * 2 ** 33, size: offset });
        });
        index.sort();
        // Of duplicate paths, the last one counts.
        const expected = [...new Map(all.map((path, offset) => [path, offset]))].sort(([a], [b]) =>
          comparePaths(a, b),
        );
        assert.equal(index.count, expected.length);
        for (const from of ['', wanted]) {
          const found: [string, number][] = [];
          const at = index.from(Buffer.from(from));
          while (at.isValid) {
            assert.equal(at.location.offset, at.location.size * 2 ** 33);
            assert.equal(expected[at.rank]?.[0], at.text());
            found.push([at.text(), at.location.size]);
            at.next();
          }
          assert.deepEqual(
            found,
            expected.filter(([path]) => comparePaths(path, from) >= 0),
          );
        }
      }),
    );
  });

  it('are packed while they come, also if all of them are out of order', () => {
    const index = new PathIndex();
    const nameOf = (number: number) => `kv/${String(number).padStart(6, '0')}`;
    index.add(Buffer.from('service/web'), { offset: 0, size: 0 });
    for (let offset = 0; offset < 50_000; offset++) {
      index.add(Buffer.from(nameOf(44_999 - (offset % 45_000))), { offset, size: 1 });
    }
    assert.ok(index.count > 25_000);
    index.sort();
    assert.equal(index.count, 45_001);
    const offsets = [0, 5000, 44_999].map((number) => index.find(nameOf(number))?.offset);
    assert.deepEqual(offsets, [44_999, 39_999, 45_000]);
  });

  it('may come in a series after later paths, and more may follow a sort', () => {
    const numbered = (folder: string, length: number) =>
      Array.from({ length }, (_, at) => `${folder}/${String(at).padStart(5, '0')}`);
    const keys = numbered('kv', 1000);
    const rounds = [
      ['service/web', 'kv/00007', 'node/a', ...keys, 'acl/a', 'service/web', ...keys.slice(0, 500)],
      [...numbered('config', 300), 'kv/00999', 'zone/a'],
    ];
    const index = new PathIndex();
    const offsets = new Map<string, number>();
    let offset = 0;
    for (const paths of rounds) {
      for (const path of paths) {
        offsets.set(path, ++offset);
        index.add(Buffer.from(path), { offset, size: 1 });
      }
      index.sort();
      const sorted = [...offsets.keys()].sort();
      assert.equal(index.count, sorted.length);
      for (const [rank, path] of sorted.entries()) {
        assert.deepEqual([index.at(rank).text(), index.at(rank).sum], [path, rank]);
        assert.equal(index.find(path)?.offset, offsets.get(path), path);
      }
    }
  });
});

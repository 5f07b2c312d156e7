import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { EMPTY_NAME, latin1ToRaw, textToRaw } from '../../../../../../../src/core/util/fileName';
import type { DataContent } from '../../../../../../../src/core/model/incrementalData';
import type { DataReader } from '../../../../../../../src/core/ports';
import { listChildren } from '../../../../../../../src/restic/read/trees';
import type { Repository } from '../../../../../../../src/restic/repository';
import { tarOfSmallFile } from '../../../../../../../src/archives/tar/emptyEntries';
import { ContentReader } from '../../../../../../../src/systems/docker/data/incremental/restore/contentReader';
import { engineTar } from '../../../../../../../src/systems/docker/data/incremental/restore/engineTar';
import { pathsToRead } from '../../../../../../../src/systems/docker/data/incremental/restore/selectedItems';
import type { RepositoryContent } from '../../../../../../../src/systems/docker/data/incremental/restore/repositoryContent';
import { walkContents } from '../../../../../../../src/systems/docker/data/incremental/restore/walkBackup';

const { signal } = new AbortController();
const TIMES = { mtime: '2020-01-01T00:00:00Z', ctime: '2020-01-01T00:00:00Z' };
const COMMON = { ...TIMES, mode: 0o644, uid: 0, gid: 0, inode: '1:1', links: 1, link: '' };
const ROOT = { ...COMMON, path: '/v', type: 'directory', size: 0 };
const FILE = { ...COMMON, path: '/v/f', type: 'file', size: 4 };
const TAR = tarOfSmallFile({ path: textToRaw('v/f') }, Buffer.from('rows'));
const NO_FILES = Buffer.alloc(1024);
const CONTENT = { id: 'v', path: '/v', files: 1, directories: 1, links: 0, special: 0, bytes: 4 };

function readerOf(entries: object[], dump: Buffer): ContentReader {
  const reader = {
    entries: () => Readable.from(entries),
    children: () => Readable.from([]),
    dump: () => Readable.from([dump]),
  };
  return new ContentReader(reader as unknown as DataReader, CONTENT as DataContent, signal);
}

const read = (entries: object[], tar: Buffer) =>
  buffer(engineTar(readerOf(entries, tar).whole(), () => true));

describe('Reading a content from a repository', () => {
  it('does not take restic’s success for completeness', async () => {
    assert.ok((await read([ROOT, FILE], TAR)).includes('rows'));
    await assert.rejects(read([ROOT], NO_FILES), /0 instead of 1 files/);
    await assert.rejects(read([ROOT, FILE], NO_FILES), /"f" is missing/);
    await assert.rejects(read([ROOT, { ...FILE, path: '/v/g' }], TAR), /"g" is missing/);
    await assert.rejects(read([ROOT], TAR), /listing is incomplete/);
    await assert.rejects(read([ROOT, FILE], TAR.subarray(0, -1534)), /end is missing/);
    await assert.rejects(
      buffer(readerOf([], Buffer.from('ro')).bytes(EMPTY_NAME, 4)),
      /2 instead of 4/,
    );
  });

  it('keeps the attributes that do not belong to the machine', async () => {
    const names = ['security.capability', 'security.selinux', 'user.note'];
    const item = { ...ROOT, name: 'd', xattrs: new Map(names.map((one) => [one, Buffer.of(1)])) };
    const tar = await buffer(engineTar(Readable.from([item]), () => true));
    assert.deepEqual(
      names.filter((name) => tar.includes(name)),
      ['security.capability', 'user.note'],
    );
  });

  it('passes nothing of an unsafe entry to a sink', async () => {
    const read = () => engineTar(Readable.from([{ ...ROOT, name: '../up' }]), () => true);
    const contents = new Map([['volumes/n/v', { read } as unknown as RepositoryContent]]);
    const sink = { write: () => assert.fail('written'), end: () => assert.fail('ended') };
    await assert.rejects(walkContents(contents, { content: () => sink }, ''), {
      code: 'snapshot.escapes',
    });
  });

  it('asks for paths in the order of a walk, and never outside the content', () => {
    const names = ['a.b', 'a/x', 'a/x/y', '../other', 'c/\xff/d'].map(latin1ToRaw);
    assert.deepEqual(pathsToRead(names, 1e12), ['a/x', 'a.b', 'c']);
  });

  it('reads many paths of a small content as one folder', () => {
    assert.deepEqual(pathsToRead(['a/b/1', 'a/b/2', 'a/bc'].map(textToRaw), 1000), ['a']);
  });

  it('finds a device in a folder whose name is not UTF-8', async () => {
    const subtree = 'a'.repeat(64);
    const trees: Record<string, object[]> = {
      's:/v': [
        { name: subtree, type: 'file', ...TIMES, content: [subtree, subtree, subtree] },
        { name: '\\xff', type: 'dir', ...TIMES, subtree },
      ],
      [subtree]: [{ name: '\\n\\"\\\\ü\\u00a0', type: 'chardev', ...TIMES, device: 259 }],
    };
    function* stream(args: string[]) {
      const nodes = trees[args.at(-1) ?? ''];
      for (const byte of Buffer.from(JSON.stringify({ nodes }))) yield Buffer.of(byte);
    }
    const repository = { stream } as unknown as Repository;
    const found: string[] = [];
    for await (const one of listChildren(
      repository,
      { snapshot: 's', path: '/v' },
      latin1ToRaw('\xff'),
      signal,
    ))
      found.push(one.name, one.device);
    assert.deepEqual(found, ['\n"\\\xc3\xbc\xc2\xa0', '1:3']);
  });
});

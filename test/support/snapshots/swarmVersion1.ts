import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { extract } from 'tar-stream';
import { HOLE, HOLE_MAP, MANIFEST_MEMBER } from '../../../src/systems/docker/archive/layout';
import { packMembers, type OuterMember } from './swarmDamage';

/** Returns a backup as version 1 stored it: pieces are not compressed, and those of zeros are sparse members. */
export async function asVersion1(archive: Buffer): Promise<Buffer> {
  const tar = extract();
  tar.end(archive);
  const members: OuterMember[] = [];
  for await (const entry of tar) {
    members.push({ at: 0, ...version1Member(entry.header.name, await buffer(entry)) });
  }
  return packMembers(members);
}

function version1Member(name: string, stored: Buffer): Omit<OuterMember, 'at'> {
  if (name === MANIFEST_MEMBER) {
    return {
      name,
      content: Buffer.from(stored.toString().replace('"version": 2', '"version": 1')),
    };
  }
  if (!/\.\d{6}\.gz$/.test(name)) return { name, content: stored };
  const piece = { name: name.slice(0, -'.gz'.length), content: gunzipSync(stored) };
  if (!piece.content.equals(HOLE)) return piece;
  const pax = {
    'GNU.sparse.major': '1',
    'GNU.sparse.minor': '0',
    'GNU.sparse.name': piece.name,
    'GNU.sparse.realsize': String(HOLE.length),
  };
  const sparseName = piece.name.replace(/[^/]+$/, 'GNUSparseFile.0/$&');
  return { name: sparseName, content: HOLE_MAP, header: { pax } };
}

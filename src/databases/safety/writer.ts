import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { gzipPieces } from '../../archives/tar/gzipPiece';
import { plainMember } from '../../archives/tar/renamedEntry';
import { TAR_BLOCK_BYTES } from '../../archives/tar/tarHeaders';
import type { BackupSource } from '../../core/ports';
import { tablesFormat } from './format';
import { HEAD_MEMBER } from './formatInfo';
import {
  CHECKSUM_MEMBER,
  membersOf,
  NO_COVERAGE,
  type SavedExtract,
  savedServers,
  type TablesHead,
} from './layout';

export interface ExtractToSave extends SavedExtract {
  read(piece: string): AsyncIterable<Buffer>;
}

interface Saving extends Pick<TablesHead, 'created' | 'answers'> {
  extracts: ExtractToSave[];
}

/** Returns what an adapter's `backup` returns, for any cluster type. */
export function tablesBackup(saving: Saving): BackupSource {
  return {
    stream: Readable.from(archiveOf(saving), { objectMode: false }),
    checker: tablesFormat.checker(),
    only: savedServers(saving.extracts),
    coverage: NO_COVERAGE,
    notes: [
      'It has only what a restore was about to change. To go back, restore it, and choose to replace.',
    ],
  };
}

async function* archiveOf(saving: Saving): AsyncGenerator<Buffer> {
  const head: TablesHead = { format: 'cluster-backup/tables', version: 1, ...saving };
  const time = Math.floor(Date.parse(head.created) / 1000);
  const json = Buffer.from(`${JSON.stringify(head, undefined, 2)}\n`);
  const checksum = createHash('sha256').update(json);
  yield* plainMember(HEAD_MEMBER, [json], time);
  const members = membersOf(head);
  for (const extract of saving.extracts) {
    for (const { name } of extract.pieces) {
      for await (const parts of gzipPieces(extract.read(name))) {
        const member = members.next().value;
        if (member === undefined) throw new Error('A piece is longer than its stated size.');
        for (const part of parts) checksum.update(part);
        yield* plainMember(member.name, parts, time);
      }
    }
  }
  yield* plainMember(CHECKSUM_MEMBER, [Buffer.from(`${checksum.digest('hex')}\n`)], time);
  yield Buffer.alloc(2 * TAR_BLOCK_BYTES);
}

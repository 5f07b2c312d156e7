import assert from 'node:assert/strict';
import { setImmediate as pause } from 'node:timers/promises';
import { deflateRawSync } from 'node:zlib';
import { LITERAL_HEAD, readContent } from '../../../src/openpgp/content';
import { Tag, writePacket } from '../../../src/openpgp/packets';
import { readAll } from './fixtures';

describe('The content of a decrypted message', () => {
  it('fails with the integrity check, also if its compressed data ends before that', async () => {
    const failure = new Error('changed');
    for (const pauses of [0, 5, 500]) {
      async function* message() {
        // A compressed packet without a length, as gpg writes it.
        const packed = deflateRawSync(writePacket(Tag.literal, LITERAL_HEAD));
        yield Buffer.concat([Buffer.of(0xa3, 1), packed, Buffer.from('more')]);
        for (let count = 0; count < pauses; count++) await pause();
        throw failure;
      }
      await assert.rejects(readAll(readContent(message())), (error) => error === failure);
    }
  });
});

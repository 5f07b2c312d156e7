import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { pipeToWriter } from '../../../../src/core/operations/streams';
import type { VaultWriter } from '../../../../src/core/ports';

describe('bytes on their way to a vault', () => {
  it('are told of only once the vault has them: their memory is used again then', async () => {
    const steps: string[] = [];
    const write = async (chunk: Uint8Array) => {
      await turn();
      steps.push(`written ${String(chunk)}`);
    };
    const stream = Readable.from([Uint8Array.of(1), Uint8Array.of(2)]);
    const { signal } = new AbortController();
    await pipeToWriter(stream, { write } as VaultWriter, signal, (chunk) => {
      steps.push(`told ${String(chunk)}`);
    });
    assert.deepEqual(steps, ['written 1', 'told 1', 'written 2', 'told 2']);
  });
});

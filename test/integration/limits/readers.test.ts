import assert from 'node:assert/strict';
import { FAULTS } from './reader';
import { MAX_MEGABYTES, allReaders, runTrials } from './trials';

describe('Truncated, endless, slow, duplicated and oversized input', () => {
  for (const { file, name, expected } of allReaders()) {
    it(`${file.replace('.readers.js', '')}: ${name}`, async () => {
      const { outcomes, megabytes } = await runTrials({ file, name, faults: FAULTS, scale: 1 });
      const wrong = FAULTS.flatMap((fault, at) =>
        expected[fault].test(outcomes[at] ?? '') ? [] : [`${fault} input: ${outcomes[at] ?? ''}`],
      );
      assert.deepEqual(wrong, []);
      assert.ok(megabytes < MAX_MEGABYTES, `${megabytes} MB`);
    });
  }
});

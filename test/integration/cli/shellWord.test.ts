import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { run } from '../../programs/processes';
import { shellWord } from '../../../src/text/escape';
import { firstSeed } from '../../support/seed';
import { outsideText } from '../../support/random/outsideText';

describe('A word quoted for the shell', () => {
  it('is read by sh as the original text', async () => {
    const texts = await fc.sample(outsideText, { numRuns: 500, seed: firstSeed() });
    const script = `printf '%s\\0' ${texts.map(shellWord).join(' ')}`;
    const read = (await run('sh', ['-s'], { input: script })).split('\0').slice(0, -1);
    const expected = texts.map((text) => Buffer.from(text.replaceAll('\0', '')).toString());
    assert.deepEqual(read, expected);
  });
});

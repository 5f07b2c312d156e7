import assert from 'node:assert/strict';
import * as z from 'zod';
import { configJsonSchema, encryptionSchema } from '../../../../src/core/config/schema';
import { newPassphraseProblem } from '../../../../src/core/config/secrets';
import { systems } from '../../../../src/systems/registry';

describe('A new passphrase', () => {
  it('has at least 8 characters, all visible, and no space at its ends', () => {
    assert.equal(newPassphraseProblem('one word'), undefined);
    assert.match(newPassphraseProblem('1234567') ?? '', /at least 8/);
    assert.match(newPassphraseProblem('𝄞𝄞𝄞𝄞') ?? '', /at least 8/);
    assert.match(newPassphraseProblem('long enough ') ?? '', /spaces/);
    assert.match(newPassphraseProblem('long\u200benough') ?? '', /invisible/);
  });
});

describe('Completion of "encryption"', () => {
  it('offers valid settings with a passphrase and with keys, for the file and for each cluster type', () => {
    const offers: unknown[] = [];
    JSON.parse(configJsonSchema(systems), (key, value: unknown) => {
      if (key === 'encryption') offers.push(value);
      return value;
    });
    assert.equal(offers.length, systems.length + 1);
    const offer = z.object({ defaultSnippets: z.array(z.object({ body: z.looseObject({}) })) });
    for (const { defaultSnippets } of z.array(offer).parse(offers)) {
      const fields = defaultSnippets.flatMap(({ body }) => Object.keys(body));
      assert.deepEqual(fields, ['passphrase', 'passphrase', 'publicKeys']);
      for (const { body } of defaultSnippets) {
        encryptionSchema.parse(JSON.parse(JSON.stringify(body).replace(/\$\{1:(.*?)\}/, '$1')));
      }
    }
  });
});

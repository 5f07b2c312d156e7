import assert from 'node:assert/strict';
import { choicesSchema } from '../../../../src/core/model/restoreRecord';

describe('The choices of a recorded restore', () => {
  it('still leave out what was typed as KIND:NAME', () => {
    const { except } = choicesSchema.parse({ except: ['release:shop/web', 'kv/a:b'] });
    assert.deepEqual(except, ['release/shop/web', 'kv/a:b']);
  });
});

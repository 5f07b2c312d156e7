import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { fileOf } from '../../../../../src/systems/kubernetes/archive/layout';
import { parsePath, pathOf } from '../../../../../src/systems/kubernetes/objects/paths';

const unit = fc.constantFrom(
  'a',
  'A',
  '_',
  ':',
  '.',
  '/',
  '\\',
  '%',
  '%2F',
  '~',
  '\n',
  '\u202e',
  '日',
  'x'.repeat(200),
);
const name = fc.string({ unit, minLength: 1, maxLength: 4 });

describe('The path of a Kubernetes object', () => {
  it('leads back to the object', async () => {
    await fc.assert(
      fc.property(name, fc.option(name, { nil: undefined }), name, (resource, namespace, one) => {
        const ref = { resource, namespace, name: one };
        assert.deepEqual(parsePath(pathOf(ref)), ref);
      }),
    );
  });

  it('has a short file name of its own, also where case is ignored', async () => {
    await fc.assert(
      fc.property(fc.uniqueArray(name, { minLength: 30 }), (names) => {
        const files = names.map((one) => fileOf({ resource: 'roles', name: one }));
        for (const file of files) assert.match(file, /^cluster\/roles\/[a-z0-9._~-]{1,250}\.json$/);
        assert.equal(new Set(files).size, names.length);
      }),
    );
  });
});

import assert from 'node:assert/strict';
import { fixForError, isResultUnknown, mayBeRestored } from '../../src/core/errorFixes';
import { FIXES_OF_EARLIER_RELEASES } from '../../src/core/earlierErrorFixes';
import { declaredErrors } from '../support/reference/errors';

describe('An error of an earlier release, which has only a code', () => {
  it('gets the fix that the table of that code declares', async () => {
    const declared = new Map((await declaredErrors()).map(({ code, fix }) => [code, fix]));
    for (const code of FIXES_OF_EARLIER_RELEASES.flatMap(([, codes]) => codes)) {
      assert.ok(declared.has(code), `no table has ${code}`);
      assert.equal(fixForError({ code }), declared.get(code), code);
    }
  });

  it('is known to leave the result of a restore or of work on a server open', async () => {
    const codes = (await declaredErrors()).map(({ code }) => code).sort();
    assert.deepEqual(
      codes.filter((code) => isResultUnknown({ code })),
      ['server.goesOn', 'server.interrupted'],
    );
    assert.deepEqual(
      codes.filter((code) => mayBeRestored({ code })),
      [
        'consul.restoreUnchecked',
        'consul.restoreUnconfirmed',
        'dcos.restoreUnconfirmed',
        'hashicorpVault.restoreUnconfirmed',
        'nomad.restoreUnchecked',
        'nomad.restoreUnconfirmed',
      ],
    );
  });

  it('gets no fix because another area has the same reason', () => {
    assert.equal(fixForError({ code: 'notebook.noLeader' }), undefined);
  });
});

import assert from 'node:assert/strict';
import { mailFailureOf } from '../../../../src/runtime/hooks/mailFailure';
import { mailContent } from '../../../../src/runtime/hooks/webhookFormats';
import { event } from '../unattended/fixtures';

describe('The texts of a mail', () => {
  it('say in the subject if a problem remains after another was solved', () => {
    const subjectOf = (hasOpenProblems: boolean) =>
      mailContent({ ...event(), kind: 'recovered', hasOpenProblems }).subject;
    assert.match(subjectOf(false), /: problem solved$/);
    assert.match(subjectOf(true), /another remains$/);
  });

  it('have the reason for a refused greeting once', () => {
    const reply = '421 4.3.2 closed until noon';
    const { why } = mailFailureOf(new Error(`Invalid greeting. response=${reply}: ${reply}`));
    assert.equal(why, `Invalid greeting. ${reply}`);
  });
});

import assert from 'node:assert/strict';
import { interruptionOf } from '../../../../../src/systems/nomad/objects/jobPlan';

describe("Nomad's plan of a job", () => {
  it('says whether the job restarts or stops', () => {
    const of = (web: Record<string, number>) =>
      interruptionOf({
        Diff: { Type: 'Edited', Name: '' },
        Annotations: { DesiredTGUpdates: { web } },
      });
    assert.equal(of({ DestructiveUpdate: 1, Ignore: 1 }), 'restarts');
    assert.equal(of({ Stop: 2, Ignore: 0 }), 'stops');
    assert.equal(of({ Stop: 1, InPlaceUpdate: 1 }), undefined);
    assert.equal(of({ Place: 1 }), undefined);
  });
});

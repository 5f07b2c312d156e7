import assert from 'node:assert/strict';
import { pickScenarios } from '../../support/crash/points';
import { simulateYear, missingAccidents } from './year/simulation';
import { scenarios } from './year/scenarios';

describe('a simulated year of an agent', function () {
  // Takes seconds on a fast machine. The timeout is for a slow one.
  this.timeout(600_000);

  for (const { name, ...year } of pickScenarios(scenarios)) {
    it(`${name}, seed ${year.seed}: the backups match the policy every evening`, async () => {
      const lived = await simulateYear(year);
      assert.deepEqual(missingAccidents(lived.counts), [], 'all sorts of accidents were in it');
      assert.ok(new Set(lived.deaths).size >= 8, `deaths before ${lived.deaths.join(', ')}`);
    });
  }
});

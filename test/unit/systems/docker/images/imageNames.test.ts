import assert from 'node:assert/strict';
import { shortImageName } from '../../../../../src/systems/docker/engine/imageNames';

describe("An image's name in a plan", () => {
  it('has only the start of a digest, and the whole tag', () => {
    const digest = '0123456789abcdef'.repeat(4);
    assert.equal(shortImageName(`db:16@sha256:${digest}`), 'db:16@sha256:0123456789ab…');
    assert.equal(shortImageName(`db:${digest}`), `db:${digest}`);
  });
});

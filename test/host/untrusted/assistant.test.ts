import assert from 'node:assert/strict';
import { tools } from '../../../src/ids';
import { askTool } from '../../support/editor/askTool';
import { activatedServices } from '../../support/editor/hostServices';

describe('The assistant’s tools in an untrusted workspace @repeatable', () => {
  // `lm.tools` also lists the tools that `when` hides from the chat.
  it('refuse when they are called by name', async () => {
    await activatedServices();
    for (const name of Object.values(tools)) {
      await assert.rejects(askTool(name, {}), /not trusted.*\[editor\.untrusted\]/, name);
    }
  });
});

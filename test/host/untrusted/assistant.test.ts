import assert from 'node:assert/strict';
import * as vscode from 'vscode';
import { tools } from '../../../src/ids';
import { askTool } from '../../support/editor/askTool';
import { activatedServices } from '../../support/editor/hostServices';

describe('The assistant’s tools in an untrusted workspace', () => {
  it('are not listed, and refuse when they are called by name', async () => {
    await activatedServices();
    const listed = vscode.lm.tools.map(({ name }) => name);
    for (const name of Object.values(tools)) {
      assert.ok(!listed.includes(name), name);
      await assert.rejects(askTool(name, {}), /not trusted.*\[editor\.untrusted\]/, name);
    }
  });
});

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { type ToolName, tools } from '../../src/ids';
import { TOOLS } from '../../src/vscode/assistant/tools';
import { repositoryRoot } from '../programs/folders';

interface Schema {
  properties: Record<string, { type: string; enum?: string[]; description?: string }>;
  required?: string[];
}

describe('The assistant’s tools and the manifest', () => {
  const read = (file: string) => readFileSync(join(repositoryRoot, file), 'utf8');
  const { languageModelTools: declared } = (
    JSON.parse(read('package.json')) as {
      contributes: { languageModelTools: { name: ToolName; when: string; inputSchema: Schema }[] };
    }
  ).contributes;

  it('have the same tools, which are hidden in an untrusted workspace', () => {
    assert.deepEqual(
      declared.map(({ name, when }) => [name, when]),
      Object.values(tools).map((name) => [name, 'isWorkspaceTrusted']),
    );
  });

  it('have the same inputs, each with a description', () => {
    const shapeOf = ({ properties, required }: Schema) => ({
      fields: Object.fromEntries(
        Object.entries(properties).map(([name, one]) => [name, [one.type, one.enum]]),
      ),
      required,
    });
    for (const { name, inputSchema } of declared) {
      const parsed = z.toJSONSchema(TOOLS[name].input) as unknown as Schema;
      assert.deepEqual(shapeOf(inputSchema), shapeOf(parsed), name);
      for (const { description } of Object.values(inputSchema.properties)) assert.ok(description);
    }
  });

  it('name only existing commands to the model', () => {
    const titles = Object.values(JSON.parse(read('package.nls.json')) as Record<string, string>);
    const files = ['problems', 'clusterTools', 'planTool'].map(
      (one) => `src/vscode/assistant/${one}.ts`,
    );
    const text = ['package.json', ...files].map(read).join();
    const named = [...text.matchAll(/"Cluster Backup: ([^"\\]+)/g)].map(([, title = '']) => title);
    assert.ok(named.length > 0);
    assert.deepEqual(
      named.filter((title) => !titles.includes(title)),
      [],
    );
  });
});

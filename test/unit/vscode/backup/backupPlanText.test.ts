import assert from 'node:assert/strict';
import { advise, perCaller } from '../../../../src/core/advice';
import type { PlanLine } from '../../../../src/core/model/plan';
import { blocker } from '../../../../src/core/model/planLines';
import { hasWarnings } from '../../../../src/flows/backup/confirmBackup';
import {
  backupWarningDialog,
  backupBlockedText,
  planLineText,
  initialProgressText,
} from '../../../../src/vscode/backup/backupPlanText';

const line = (severity: PlanLine['severity'], title: string, detail?: string): PlanLine => ({
  severity,
  code: 'x.y',
  title,
  ...(detail === undefined ? {} : { detail }),
});
const calm = line('info', 'Nothing is stopped', 'From 3.2 on the containers keep running.');
const stops = line('warning', 'The containers of UCP stop on manager1');
const blocks = line('blocker', 'Another backup runs', 'Wait for its end.');

describe('The texts before a backup', () => {
  it('name the blocker', () => {
    assert.match(
      backupBlockedText('prod', [calm, blocks]),
      /"prod" can't be backed up[^.]*Another backup runs\. Wait for its end\.$/,
    );
  });

  it('show warnings in the dialog and notes as its details, and offer the companion backup if there is one', () => {
    const asked = backupWarningDialog('Back Up prod', [calm, stops], 'Back Up the Swarm Too');
    assert.equal(asked.message, 'Back Up prod?');
    assert.equal(asked.detail, 'The containers of UCP stop on manager1.');
    assert.equal(asked.more, 'Nothing is stopped. From 3.2 on the containers keep running.');
    assert.deepEqual(asked.buttons, ['Back Up', 'Back Up the Swarm Too']);
    assert.deepEqual(backupWarningDialog('Back Up prod', [stops], undefined).buttons, ['Back Up']);
  });

  it('need no dialog if there are no warnings', () => {
    assert.ok(!hasWarnings([calm]));
    assert.ok(hasWarnings([calm, stops]));
    assert.equal(initialProgressText([calm, stops]), 'The containers of UCP stop on manager1');
    assert.equal(initialProgressText([]), undefined);
  });

  it('advise in the editor’s words, not in those of the terminal', () => {
    const advice = advise`Use ${perCaller('--flag', 'the button')}.`;
    const blocked = blocker('core.otherRestore', 'Blocked', advice);
    assert.equal(planLineText(blocked), 'Blocked. Use the button.');
  });

  it('keep the final punctuation of a title', () => {
    assert.equal(planLineText(line('info', 'Ready?', 'Yes.')), 'Ready? Yes.');
  });
});

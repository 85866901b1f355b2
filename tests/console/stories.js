// The console in a real browser, story by story, at a stack that a test in tests/e2e/api starts:
//
//     P=port D=folder node tests/console/stories.js STORY
//
// Pictures of it stay in build/console. What a story waits for it waits for with a deadline (browser.js).

import * as administration from './administration.js';
import {corrections} from './announcements.js';
import * as application from './application.js';
import {audit} from './audit.js';
import {run} from './browser.js';
import * as connection from './connection.js';
import * as customers from './customers.js';
import * as declared from './declared.js';
import * as domains from './domains.js';
import * as ending from './ending.js';
import * as faults from './faults.js';
import * as files from './files.js';
import * as guide from './guide.js';
import * as history from './history.js';
import * as keys from './keys.js';
import * as knowledge from './knowledge.js';
import * as managers from './managers.js';
import * as outcome from './outcome.js';
import {manyDirectories} from './overview.js';
import * as people from './people.js';
import * as proxy from './proxy.js';
import * as rehearsal from './rehearsal.js';
import * as removal from './removal.js';
import * as reports from './reports.js';
import * as roles from './roles.js';
import * as rosters from './rosters.js';
import {rules} from './rules.js';
import * as senders from './senders.js';
import {sources} from './sources.js';
import {mixedReleases} from './upgrade.js';
import * as warnings from './warnings.js';
import * as webhooks from './webhooks.js';

await run({audit, corrections, manyDirectories, mixedReleases, rules, sources, ...administration, ...application,
  ...connection, ...customers, ...declared, ...domains, ...ending, ...faults, ...files, ...guide,
  ...history, ...keys, ...knowledge, ...managers, ...outcome, ...people, ...proxy, ...rehearsal, ...removal, ...reports, ...roles,
  ...rosters, ...senders, ...warnings, ...webhooks}[process.argv[2]]);

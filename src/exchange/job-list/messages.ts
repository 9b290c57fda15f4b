import { MessageTable, field, nested } from '../../common/wire/message-table.ts';
import * as wire from '../../common/wire/wire-types.ts';
import { PAGE_ROWS } from './row-log.ts';
import { POSITION, ROW } from './wire-row.ts';

const page = {
  base: field(POSITION, 'where the log begins; a higher one replaces the list'),
  at: field(POSITION, 'the position of the first row'),
  end: field(POSITION, 'where the log ends'),
  rows: field(wire.listOf(nested(ROW, 'row'), PAGE_ROWS), 'as many as fit'),
};

/** Maximum names in a `reclaim`: so many of the longest fit into the smallest datagram. */
export const NAMES_AT_ONCE = 13;

/** The messages about lists. */
export const jobListTables = {
  list: new MessageTable('Tells a voter of changes to the sender’s list of jobs.', page),
  listed: new MessageTable('Answers `list`.', {
    position: field(POSITION, 'where the next page must begin'),
  }),
  read: new MessageTable('Asks for rows.', {
    what: field(
      wire.oneOf({
        troubles: 'the member’s own rows, without `job` and `schedule`',
        findings: 'what a voter has found in all lists',
        name: 'the rows that say whether the member has or misses one job',
      }),
      'which rows',
    ),
    at: field(POSITION, 'what the sender has already'),
    isFirst: field(wire.flag, 'bring the rows up to date first'),
    missesJobs: field(wire.flag, 'a young voter should read the sender’s findings in turn'),
    name: field(wire.optionalName, 'the job, for `name`; none asks for the `item` rows'),
  }),
  rows: new MessageTable('Answers `read`.', page),
  reclaim: new MessageTable('Asks to hand over jobs that a cordon has moved.', {
    to: field(
      wire.name,
      'the node that had them, or another standby; if the receiver, it repeats its cordon',
    ),
    names: field(wire.listOf(wire.name, NAMES_AT_ONCE), 'their elections'),
  }),
  reclaimed: new MessageTable('Answers `reclaim`.', {}),
};

/**
 * The largest datagram that a node sends by default, in bytes. With the headers of IPv6 and UDP it
 * has 1,280 bytes, which every IPv6 path and nearly every tunnel carries.
 */
export const PACKET_BUDGET_BYTES = 1_232;
/** The largest datagram that a node accepts, in bytes. */
export const DATAGRAM_MAX = 2_048;
/**
 * The most characters that the names of all voters may have together. Voters send each other two
 * such lists in one datagram.
 */
export const VOTER_NAMES_LENGTH_MAX = 600;
/** The most addresses of peers that a node remembers, also in its state directory. */
export const REMEMBERED_MAX = 64;

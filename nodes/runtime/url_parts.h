/* Parts of URLs that the rules for routes must know, although higher layers serve them. */
#ifndef NODES_RUNTIME_URL_PARTS_H
#define NODES_RUNTIME_URL_PARTS_H

#define WHIP_PATH              "/whip"
#define WATCH_TICKET_PARAMETER "ticket"

#endif

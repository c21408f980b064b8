#ifndef CLIENTS_LOG_TOPIC_NAME_H
#define CLIENTS_LOG_TOPIC_NAME_H

#define WEIR_TOPIC_NAME_SIZE 250 /* the longest name of a topic, with its final zero */

#endif

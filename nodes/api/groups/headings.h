/* The usual headings of a list of people, in the languages of the web app. Pure. */
#ifndef NODES_API_GROUPS_HEADINGS_H
#define NODES_API_GROUPS_HEADINGS_H

enum heading {
    HEADING_NONE,
    HEADING_USERS, /* its column has the user names */
    HEADING_MAYBE, /* its column may have them */
    HEADING_ROLE,  /* the same, but a row of data can have this word too */
    HEADING_OTHER, /* its column never has them */
    HEADINGS
};

/* It ignores ASCII capitals, blanks and punctuation. */
enum heading heading_of(const char *cell);

#endif

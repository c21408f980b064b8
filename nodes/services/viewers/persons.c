#include "nodes/services/viewers/persons.h"

void persons_close(struct persons *r)
{
    sketch_close(&r->here[0]);
    sketch_close(&r->here[1]);
    sketch_close(&r->others);
}

void persons_end_window(struct persons *r)
{
    sketch_close(&r->here[1]);
    r->here[1] = r->here[0];
    r->here[0] = (struct sketch){0};
    sketch_close(&r->others);
}

struct sketch persons_here(const struct persons *r)
{
    struct sketch all = {0};
    sketch_merge(&all, &r->here[0]);
    sketch_merge(&all, &r->here[1]);
    return all;
}

struct sketch persons_everywhere(const struct persons *r)
{
    struct sketch all = persons_here(r);
    sketch_merge(&all, &r->others);
    return all;
}

# /etc/varnish/default.vcl: Varnish as a cache in front of the whole site, with the rules for a CDN.
# Varnish has no TLS. The proxy that ends HTTPS before it must set X-Forwarded-Proto.
vcl 4.1;

import directors;
import std;

probe ready {
    .url = "/readyz/viewers";
    .interval = 1s;
    .window = 3;
    .threshold = 2;
    .initial = 2;
}

backend n1 { .host = "10.0.0.1:8080"; .probe = ready; }
backend n2 { .host = "10.0.0.2:8080"; .probe = ready; }
backend n3 { .host = "10.0.0.3:8080"; .probe = ready; }

# The same nodes, for when none is ready. They still serve recordings.
probe running { .url = "/api/time"; .interval = 1s; .window = 2; .threshold = 1; }
backend any1 { .host = "10.0.0.1:8080"; .probe = running; }
backend any2 { .host = "10.0.0.2:8080"; .probe = running; }
backend any3 { .host = "10.0.0.3:8080"; .probe = running; }

acl operators { "127.0.0.1"; }

sub vcl_init {
    new nodes = directors.round_robin();
    nodes.add_backend(n1);
    nodes.add_backend(n2);
    nodes.add_backend(n3);
    new all = directors.round_robin();
    all.add_backend(any1);
    all.add_backend(any2);
    all.add_backend(any3);
}

sub vcl_recv {
    set req.backend_hint = nodes.backend();
    if (!std.healthy(req.backend_hint)) {
        set req.backend_hint = all.backend();
    }
    if (req.url ~ "^/(internal/|metrics($|\?))") {
        return (synth(404));
    }
    # After a cut: curl -X BAN http://HOST/hls/CHANNEL/
    if (req.method == "BAN") {
        if (client.ip !~ operators || req.url !~ "^/hls/[a-z0-9_]+/$") {
            return (synth(403));
        }
        ban("obj.http.X-Path ~ ^" + req.url);
        return (synth(200));
    }
    if (req.http.Upgrade ~ "(?i)websocket") {
        return (pipe);
    }
    # Playlists, media and the page's files, also for viewers with a cookie. Cache-Control decides.
    # Downloads are left out: a cache would fetch the whole file for each range.
    if ((req.method == "GET" || req.method == "HEAD") &&
        req.url ~ "^/(assets/|hls/[^?]*(\.m3u8|\.m4s|\.vtt|\.jpg|/init-\d+\.mp4)($|\?))") {
        return (hash);
    }
    return (pass);
}

sub vcl_pipe {
    set bereq.http.Upgrade = req.http.Upgrade;
    set bereq.http.Connection = req.http.Connection;
}

sub vcl_backend_response {
    set beresp.grace = 0s;
    set beresp.http.X-Path = bereq.url;
}

sub vcl_deliver {
    unset resp.http.X-Path;
}

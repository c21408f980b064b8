# shellcheck shell=bash
# A network for test machines, which reaches no other one. Sourced by root, in new mount and network
# namespaces. Its files go into the working directory.

# make_network N...: the namespace mN has the address 10.0.0.N. The caller has 10.0.0.9.
make_network() {
    local n
    mount -t tmpfs tmpfs /run
    ip link set lo up
    ip link add name switch type bridge
    ip address add 10.0.0.9/24 dev switch
    ip link set dev switch up
    for n in "$@"; do
        ip netns add "m$n"
        ip link add name "port$n" type veth peer name eth0 netns "m$n"
        ip link set dev "port$n" master switch up
        ip -n "m$n" address add "10.0.0.$n/24" dev eth0
        ip -n "m$n" link set dev eth0 up
        ip -n "m$n" link set dev lo up
    done
}

# Pebble stands in for Let's Encrypt, with the root certificate root.pem. Programs trust the servers
# in acme.pem, and find names in `hosts`, where live.example.org leads to machine 1.
# Pebble has its directory at another path, so nginx is in front of it.
start_authority() {
    local name=acme-v02.api.letsencrypt.org
    printf '%s\n' '127.0.0.1 localhost' '10.0.0.1 live.example.org' "10.0.0.9 $name" >hosts
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=acme \
        -addext "subjectAltName=DNS:$name" -keyout acme.key -out acme.pem 2>/dev/null
    mount --bind hosts /etc/hosts
    mount --bind acme.pem /etc/ssl/certs/ca-certificates.crt
    cat >pebble.json <<EOT
{"pebble": {"listenAddress": "127.0.0.1:14000", "managementListenAddress": "10.0.0.9:15000",
  "certificate": "acme.pem", "privateKey": "acme.key", "httpPort": 80, "tlsPort": 1}}
EOT
    cat >nginx.conf <<EOT
pid nginx.pid;
events {}
http {
    access_log off;
    proxy_set_header Host \$host;
    server {
        listen 10.0.0.9:443 ssl;
        ssl_certificate acme.pem;
        ssl_certificate_key acme.key;
        location = /directory { proxy_pass https://127.0.0.1:14000/dir; }
        location / { proxy_pass https://127.0.0.1:14000; }
    }
}
EOT
    PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 pebble -config pebble.json >pebble.log 2>&1 &
    nginx -p "$PWD" -e stderr -c nginx.conf
    until curl -fs -o root.pem "https://$name:15000/roots/0"; do sleep 0.1; done
    cat root.pem >>acme.pem
}

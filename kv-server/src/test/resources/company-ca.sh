# shellcheck shell=bash
# A root CA and an intermediate CA, run with OpenSSL in the current directory. CompanyCa and
# .ci/scenarios/certificates source this file.

# create_ca NAME: writes root.crt and issuing.crt.
create_ca() {
  local ca extensions=$'basicConstraints=critical,CA:true\nkeyUsage=keyCertSign,cRLSign'
  for ca in root issuing; do
    touch "$ca.db"
    printf '%s\n' "[$ca]" "database=$ca.db" "certificate=$ca.crt" "private_key=$ca.key" \
      new_certs_dir=. rand_serial=yes unique_subject=no default_md=sha256 default_days=90 \
      default_crl_days=7 policy=names >>ca.cnf
  done
  printf '%s\n' '[names]' commonName=optional organizationName=optional >>ca.cnf
  sign root root "/CN=$1 root" "$extensions" -selfsign -days 3650
  sign root issuing "/CN=$1 issuing" "$extensions" -days 365
}

# sign CA NAME SUBJECT EXTENSIONS [OPTION…]: writes NAME.crt, and NAME.key unless it exists.
sign() {
  [ -f "$2.key" ] || openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$2.key"
  openssl req -new -key "$2.key" -subj "$3" -out "$2.csr"
  echo "$4" >"$2.ext"
  openssl ca -config ca.cnf -name "$1" -batch -notext -in "$2.csr" -extfile "$2.ext" \
    -out "$2.crt" "${@:5}"
}

# issue NAME SUBJECT ALTERNATIVE_NAMES USAGES [OPTION…]: also writes NAME.pem, which has the key,
# the certificate and the intermediate.
issue() {
  sign issuing "$1" "$2" "subjectAltName=$3"$'\n'"extendedKeyUsage=$4" "${@:5}"
  cat "$1.key" "$1.crt" issuing.crt >"$1.pem"
}

# issue_node NAME [OPTION…]: issues a certificate for a local node with the default identity.
issue_node() {
  issue "$1" /CN=node IP:127.0.0.1 serverAuth,clientAuth "${@:2}"
}

# revoke CA [NAME…]: revokes the certificates, and writes the CA's list to crl.pem.
revoke() {
  local name
  for name in "${@:2}"; do
    openssl ca -config ca.cnf -name "$1" -revoke "$name.crt"
  done
  openssl ca -config ca.cnf -name "$1" -gencrl -out crl.new
  mv crl.new crl.pem
}

#include "node/admin/certificates.h"

#include <algorithm>
#include <ctime>

#include <fmt/core.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/crc.h"

namespace banyan::node {

namespace {

std::string text_of_file(Files& files, const std::string& path) {
  return path.empty() ? "" : read_whole_file(files, path).value_or("");
}

// Of the certificate in the file that expires first.
std::optional<std::int64_t> first_expiry(const std::string& pem) {
  std::optional<std::int64_t> first;
  BIO* const input = BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()));
  while (X509* const certificate = PEM_read_bio_X509(input, nullptr, nullptr, nullptr)) {
    std::tm end{};
    if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) == 1)
      first = std::min<std::int64_t>(first.value_or(INT64_MAX), timegm(&end));
    X509_free(certificate);
  }
  BIO_free(input);
  ERR_clear_error();  // the end of the file is one
  return first;
}

}  // namespace

std::uint64_t Certificates::digest_of(Files& files, const config::Tls& s) {
  std::uint64_t digest = 0;
  for (const std::string* path : {&s.certificate_file, &s.key_file, &s.client_certificate_file,
                                  &s.client_key_file, &s.ca_certificate_file})
    digest = crc64(digest, text_of_file(files, *path));
  return digest;
}

void Certificates::note_loaded(Files& files, const config::Tls& s) {
  note_files(files, s);
  expiries_ = {first_expiry(text_of_file(files, s.certificate_file)),
               first_expiry(text_of_file(files, s.client_certificate_file)),
               first_expiry(text_of_file(files, s.ca_certificate_file))};
}

std::string Certificates::info(UnixMs now) const {
  constexpr std::array kRoles = {"server", "client", "ca"};
  std::string text;
  for (std::size_t i = 0; i < kRoles.size(); ++i)
    if (expiries_[i])
      text += fmt::format("tls_{}_cert_expires_in_seconds:{}\r\n", kRoles[i],
                          std::max<std::int64_t>(*expiries_[i] - now / 1000, 0));
  return text;
}

}  // namespace banyan::node

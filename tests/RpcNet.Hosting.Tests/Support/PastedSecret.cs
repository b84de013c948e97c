using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace RpcNet.Hosting.Tests.Support;

/// <summary>A secret in a form that people paste.</summary>
/// <param name="Text">What is pasted.</param>
/// <param name="Confidential">The part of which no output may have a piece.</param>
internal sealed record PastedSecret(string Text, string Confidential)
{
    public static IReadOnlyDictionary<string, PastedSecret> All { get; } = Create();

    public void AssertAbsent(string output) =>
        Assert.DoesNotContain(Confidential.Chunk(8), piece => piece.Length == 8 && output.Contains(new string(piece), StringComparison.OrdinalIgnoreCase));

    private static Dictionary<string, PastedSecret> Create()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var rsa = RSA.Create(2048);
        var (pem, body) = (key.ExportPkcs8PrivateKeyPem(), Convert.ToBase64String(key.ExportPkcs8PrivateKey()));
        var token = $"{Base64Url.EncodeToString("""{"alg":"HS256"}"""u8)}.{Base64Url.EncodeToString("""{"sub":"a"}"""u8)}.{Base64Url.EncodeToString(SHA256.HashData([1]))}";
        return new()
        {
            ["PEM"] = new(pem + "\n", body),
            ["PEM, CRLF"] = new(pem.ReplaceLineEndings("\r\n"), body),
            ["PEM, escaped"] = new(pem.ReplaceLineEndings(@"\n"), body),
            ["PEM, spaces"] = new(pem.ReplaceLineEndings(" "), body),
            ["PEM, one line"] = new(pem.ReplaceLineEndings(""), body),
            ["PEM, cut"] = new(pem[..180], body),
            ["PEM, RSA"] = new(rsa.ExportRSAPrivateKeyPem(), Convert.ToBase64String(rsa.ExportRSAPrivateKey())),
            ["Base64, PKCS #8"] = new(body, body),
            ["Base64, EC"] = Encode(key.ExportECPrivateKey()),
            ["Base64, lines"] = Encode(rsa.ExportPkcs8PrivateKey(), Base64FormattingOptions.InsertLineBreaks),
            ["Base64, encrypted"] = Encode(key.ExportEncryptedPkcs8PrivateKey("a", new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1))),
            ["Base64, PFX"] = Encode(PemFiles.Both.Certificate.Export(X509ContentType.Pkcs12)),
            ["Base64, PEM"] = Encode(Encoding.ASCII.GetBytes(pem)),
            ["Base64, PEM after a line"] = Encode(Encoding.ASCII.GetBytes("\n" + pem)),
            ["Base64, PEM after a comment"] = Encode(Encoding.ASCII.GetBytes("#\n" + pem)),
            ["JWT"] = new(token, token),
            ["JWT, header"] = new($"Bearer {token}", token),
            ["URL"] = new("https://alice:hunter22@x/hunter333@127.0.0.1/key", "hunter22hunter33"),
        };

        static PastedSecret Encode(byte[] bytes, Base64FormattingOptions options = default) => new(Convert.ToBase64String(bytes, options), Convert.ToBase64String(bytes));
    }
}

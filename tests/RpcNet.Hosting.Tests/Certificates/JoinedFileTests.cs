using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Input;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Certificates;

/// <summary>A file with several certificates or revocation lists gives all of them, or is refused.</summary>
public sealed class JoinedFileTests
{
    private const string Certificate = "CERTIFICATE";
    private const string List = "X509 CRL";

    private static readonly string[] Labels = [Certificate, List];

    public static MatrixTheoryData<string, string> Texts => new(Labels,
    [
        "friendlyName: BACKEND {0}\n",
        "Copy from BEGIN {0} to END {0}.\n",
        "# Copy a self-signed one from -----BEGIN {0}----- to -----END {0}-----\n",
        " # END {0}\n",
        "0 s:CN = Főtanúsítvány 上\n",
        $"#~ MII{new string('A', 61)}\n",
        "-----BEGIN X9.42 DH PARAMETERS-----\nMAA=\n-----END X9.42 DH PARAMETERS-----\n",
        "",
    ]);

    public static MatrixTheoryData<string, string> Damages => new(Labels,
    [
        "joined onto a comment", "on a comment's line", "first line commented out", "dash missing", "other label",
        "typographic dashes", "typographic dashes and spaces", "no first line", "cut off", "cut off early",
        "not Base64", "start missing", "two in one", "after a long comment",
    ]);

    public static MatrixTheoryData<string, string> Joins => new(Labels, ["DER DER", "DER PEM", "PEM DER"]);

    [Theory]
    [MemberData(nameof(Texts))]
    public void Text_AroundBlocks_IsIgnored(string label, string format)
    {
        var text = format.Replace("{0}", label);
        var der = CreateDer(label);
        var pem = PemEncoding.WriteString(label, der);

        Assert.Equal([der, der], Read(label, Encoding.UTF8.GetBytes(text + pem + text + pem + text)));
    }

    [Fact]
    public void Comment_InUtf16_IsNotTakenForDer()
    {
        var text = $"# 社内システムのためのルート証明書\n{PemEncoding.WriteString(Certificate, CreateDer(Certificate))}";

        Assert.Single(Read(Certificate, Encoding.Unicode.GetBytes(text)));
    }

    [Theory]
    [MemberData(nameof(Damages))]
    public void Block_Damaged_IsRefusedWithItsLine(string label, string damage)
    {
        var pem = PemEncoding.WriteString(label, CreateDer(label)) + "\n";
        var (damaged, linesBefore) = damage switch
        {
            "joined onto a comment" => ("# Root B" + pem, 1),
            "on a comment's line" => ("# Root B " + pem.Replace('\n', ' '), 0),
            "first line commented out" => ("#" + pem, 1),
            "dash missing" => (pem[1..], 1),
            "other label" => (pem.Replace("BEGIN ", "BEGIN X"), 0),
            "typographic dashes" => (pem.Replace("-----", "\u2014\u2013"), 1),
            "typographic dashes and spaces" => (pem.Replace("-----", "\u2014\u2013").Replace('\n', ' '), 0),
            "no first line" => (pem.Split('\n', 2)[1], 0),
            "cut off" => (pem[..150], 0),
            "cut off early" => (pem[..35], 0),
            "start missing" => (pem[100..], pem.AsSpan(100).Count('\n') - 1),
            "two in one" => (PemEncoding.WriteString(label, [.. CreateDer(label), .. CreateDer(label)]), 0),
            "after a long comment" => ("#".PadRight(300) + pem.Replace('\n', ' '), 0),
            _ => (pem.Insert(100, "!"), 0),
        };

        var error = Assert.Throws<CryptographicException>(() => Read(label, Encoding.UTF8.GetBytes(pem + damaged)));

        Assert.Contains($"line {pem.Count('\n') + linesBefore + 1} is incomplete or damaged", error.Message);
    }

    [Fact]
    public void Key_JoinedOntoAComment_IsNamedAsTheDamage()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var text = $"# key:{key.ExportECPrivateKeyPem()}\n{PemEncoding.WriteString(Certificate, CreateDer(Certificate))}";

        var error = Assert.Throws<CryptographicException>(() => Read(Certificate, Encoding.ASCII.GetBytes(text)));

        Assert.Contains("line 2 is incomplete or damaged", error.Message);
    }

    [Theory]
    [MemberData(nameof(Joins))]
    public void Der_Joined_IsRefused(string label, string forms)
    {
        var der = CreateDer(label);
        var pem = Encoding.ASCII.GetBytes(PemEncoding.WriteString(label, der) + "\n");
        byte[] file = [.. forms.Split(' ').SelectMany(form => form == "DER" ? der : pem)];

        Assert.Contains("Convert each part to PEM", Assert.Throws<CryptographicException>(() => Read(label, file)).Message);
    }

    [Theory]
    [InlineData(Certificate)]
    [InlineData(List)]
    public void Der_WithAFinalLineBreak_IsRead(string label) =>
        Assert.Single(Read(label, [.. CreateDer(label), .. "\r\n\u001A"u8]));

    [Theory]
    [InlineData(Certificate, "TRUSTED CERTIFICATE", "convert it to \"BEGIN CERTIFICATE\"")]
    [InlineData(Certificate, "X509 CERTIFICATE", "convert it to \"BEGIN CERTIFICATE\"")]
    [InlineData(Certificate, "PKCS7", "openssl pkcs7")]
    [InlineData(Certificate, "CERTIFICATE CHAIN", "\"BEGIN CERTIFICATE CHAIN\" in line")]
    [InlineData(List, "PKCS7", "openssl pkcs7")]
    [InlineData(List, "CRL", "\"BEGIN CRL\" in line")]
    public void Block_InAnotherFormat_IsRefused(string label, string other, string remedy)
    {
        var der = CreateDer(label);
        var file = Encoding.ASCII.GetBytes($"{PemEncoding.WriteString(label, der)}\n{PemEncoding.WriteString(other, der)}");

        Assert.Contains(remedy, Assert.Throws<CryptographicException>(() => Read(label, file)).Message);
    }

    [Fact]
    public void Revoke_WithASecondListInTheFile_LeavesTheFile()
    {
        using var folder = new TempFolder();
        using var authority = ClusterAuthority.Create(folder.File("ca"), "orders");
        using var client = authority.IssueClient(folder.File("web"), "web");
        var path = folder.File("ca/ca.crl");
        File.AppendAllText(path, "\n" + PemEncoding.WriteString(List, CreateDer(List)));
        var before = File.ReadAllText(path);

        Assert.Contains("has 2 lists", Assert.Throws<IOException>(() => authority.Revoke("web")).Message);
        Assert.Equal(before, File.ReadAllText(path));
    }

    [Fact]
    public void List_Large_IsDecodedWithoutCopiesOfItsText()
    {
        byte[] der = [0x30, 0x83, 0x30, 0, 0, .. new byte[0x30_0000]];
        var file = Encoding.ASCII.GetBytes(PemEncoding.WriteString(List, der));
        var before = GC.GetAllocatedBytesForCurrentThread();

        var lists = Read(List, file);

        // The text takes two bytes for each byte of the file, and the list less than one.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 3 * file.Length);
        Assert.Equal(der.Length, Assert.Single(lists).Length);
    }

    private static byte[] CreateDer(string label)
    {
        if (label == Certificate)
        {
            return TestCertificates.Shared.Authority.RawData;
        }

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new CertificateRevocationListBuilder().Build(
            new X500DistinguishedName("CN=Root"),
            X509SignatureGenerator.CreateForECDsa(key),
            crlNumber: 1,
            DateTimeOffset.UtcNow.AddDays(1),
            HashAlgorithmName.SHA256,
            X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier([1]));
    }

    private static byte[][] Read(string label, byte[] bytes)
    {
        var file = new CertificateFile(bytes);
        return label == List ? [.. file.RevocationLists] : [.. file.LoadCertificates().Select(static c => c.RawData)];
    }
}
